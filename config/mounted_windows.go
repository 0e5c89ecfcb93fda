package config

import "io/fs"

// isKubernetesSecret is always false, because no node runs on Windows.
func isKubernetesSecret(fs.FileInfo) bool { return false }
