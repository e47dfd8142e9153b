package sql

import "time"

func cpuTime() time.Duration { return 0 }
