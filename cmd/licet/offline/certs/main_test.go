package certs

import "github.com/licet/licet/cmd/licet/command/commandtest"

var run = commandtest.CommandRunner(TLS)

func TestTaskAloneGivesAClientItsRole(t *testing.T) {
	t.Chdir(t.TempDir())
	run.Want(t, command.ExitOK, "", "tls", "init", "--nodes", "lyon", "--dir", "tls")
	run.Want(t, command.ExitOK, "", "tls", "client", "finance", "--only", "reports", "--dir", "tls")
	text, err := os.ReadFile("tls/client-finance.pem")
	if err != nil {
		t.Fatal(err)
	}
	block, _ := pem.Decode(text)
	if want := "licet-role:auditor?only=reports"; !strings.Contains(string(block.Bytes), want) {
		t.Errorf("the certificate lacks %s", want)
	}
}
