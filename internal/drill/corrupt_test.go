package drill

var corruptDrills = []Drill{}
