package main

// detailsRowIDOffset is added to a row's ID to get the ID of its collapsed details row. Users link to panels by ID, so
// moving a panel into a details row must not renumber any panel.
const detailsRowIDOffset = 2000

// inDetailsRow moves the panel into a collapsed details row below its own row.
func (p *panel) inDetailsRow() *panel {
	p.isDetail = true
	return p
}

// id gives the panel a fixed ID, so that links to it keep working when it moves.
func (p *panel) id(id int) *panel {
	p.ID = id
	return p
}

// numberedFrom gives panels consecutive IDs.
func numberedFrom(first int, panels ...*panel) []*panel {
	for i, p := range panels {
		p.ID = first + i
	}
	return panels
}

// row adds an expanded row and lays out its panels from left to right.
func (d *dashboard) row(title string, panels ...*panel) {
	id := d.assignIDs(panels)

	var open, details []*panel
	for _, p := range panels {
		if p.isDetail {
			details = append(details, p)
		} else {
			open = append(open, p)
		}
	}

	d.layOutRow(id, title, open)
	d.Panels = append(d.Panels, open...)
	if len(details) > 0 {
		d.collapse(detailsRowIDOffset+id, title+": details", details)
	}
}

// collapsedRow adds a row whose queries Grafana sends only when it is expanded.
func (d *dashboard) collapsedRow(title string, panels ...*panel) {
	d.collapse(d.assignIDs(panels), title, panels)
}

func (d *dashboard) collapse(id int, title string, panels []*panel) {
	heading := d.layOutRow(id, title, panels)
	heading.Collapsed, heading.Panels = new(true), panels
}

// assignIDs assigns an ID to each panel that lacks one, and returns the ID for the row's heading.
func (d *dashboard) assignIDs(panels []*panel) int {
	d.lastID++
	heading := d.lastID

	for _, p := range panels {
		if p.ID == 0 {
			d.lastID++
			p.ID = d.lastID
		}
	}
	return heading
}

// layOutRow adds a row heading, positions the panels below it and returns the heading.
func (d *dashboard) layOutRow(id int, title string, panels []*panel) *panel {
	y := 0
	for _, p := range d.Panels {
		y = max(y, p.GridPos.Y+p.GridPos.H)
	}
	heading := &panel{ID: id, Type: "row", Title: title, GridPos: gridPos{H: 1, W: 24, Y: y}, Collapsed: new(false), Panels: []*panel{}}
	d.Panels = append(d.Panels, heading)

	y++
	x, height := 0, 0
	for _, p := range panels {
		if x+p.GridPos.W > 24 {
			x, y, height = 0, y+height, 0
		}
		p.GridPos.X, p.GridPos.Y = x, y
		x, height = x+p.GridPos.W, max(height, p.GridPos.H)
		p.showMissing()
	}
	return heading
}
