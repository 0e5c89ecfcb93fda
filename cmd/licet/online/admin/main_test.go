package admin

import "github.com/licet/licet/cmd/licet/command/commandtest"

var run = commandtest.CommandRunner(Backup, Restore, Cluster, Group)
