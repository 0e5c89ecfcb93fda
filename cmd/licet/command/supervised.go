package command

// SupervisedVariable is set to 1 by licet's systemd units. Go exits with status 2 after a panic or a lack of memory,
// so a service manager can't tell a crash, which it must restart, from ExitUsage, which it must not.
const SupervisedVariable = "LICET_SUPERVISED"

// ExitSupervisedUsage replaces ExitUsage for a supervised command. It is EX_CONFIG of sysexits.h, which systemd shows
// as CONFIG.
const ExitSupervisedUsage = 78

// Supervised reports whether a service manager runs this command.
func (s Streams) Supervised() bool { return s.Getenv(SupervisedVariable) == "1" }

// ExitStatus returns the status with which the process exits after an error of licet's own.
func (s Streams) ExitStatus(code int) int {
	if code == ExitUsage && s.Supervised() {
		return ExitSupervisedUsage
	}
	return code
}
