package server

import "os/exec"

// killGroupOnCancel does nothing, because no node runs on Windows.
func killGroupOnCancel(*exec.Cmd) {}
