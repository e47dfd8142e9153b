package drill

var spaceDrills = []Drill{}
