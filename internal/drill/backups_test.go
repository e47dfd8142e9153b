package drill

var backupDrills = []Drill{}
