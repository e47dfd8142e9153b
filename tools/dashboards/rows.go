package main

// detailIDs is added to the ID of a row for that of its details. People link to panels by their IDs, so
// moving a panel to the details must not renumber any.
const detailIDs = 2000

// detail moves a panel from its row to a collapsed one below it.
func (p *panel) detail() *panel {
	p.isDetail = true
	return p
}

// id sets the ID, so that links to a panel survive when it moves.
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

// row adds a heading, with panels below it from left to right.
func (d *dashboard) row(title string, panels ...*panel) {
	id := d.number(panels)

	var open, details []*panel
	for _, p := range panels {
		if p.isDetail {
			details = append(details, p)
		} else {
			open = append(open, p)
		}
	}

	d.arrange(id, title, open)
	d.Panels = append(d.Panels, open...)
	if len(details) > 0 {
		d.collapse(detailIDs+id, title+": details", details)
	}
}

// collapsedRow adds a row whose queries Grafana sends only when it is expanded.
func (d *dashboard) collapsedRow(title string, panels ...*panel) {
	d.collapse(d.number(panels), title, panels)
}

func (d *dashboard) collapse(id int, title string, panels []*panel) {
	heading := d.arrange(id, title, panels)
	heading.Collapsed, heading.Panels = new(true), panels
}

// number gives IDs to the panels of a row, and returns that of its heading.
func (d *dashboard) number(panels []*panel) int {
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

// arrange adds and returns a heading, and positions the panels below it.
func (d *dashboard) arrange(id int, title string, panels []*panel) *panel {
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
