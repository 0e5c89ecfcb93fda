package signing

import (
	"crypto"
	"crypto/ed25519"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/humanize"
)

// A vendor keeps their contracts in a directory. NAME.yaml is the source of a contract, and NAME.contract is its last
// signed revision. A signed file has the contract on its first line. An optional second line has the binding, a signed
// statement that ties the contract to one cluster.
const (
	sourceSuffix = ".yaml"
	signedSuffix = ".contract"
)

// contractSource is a contract's YAML file in the vendor's directory.
type contractSource struct {
	file string
	// text is the file's content. contract and cluster are parsed from it.
	text     []byte
	contract *signed.Contract
	cluster  ed25519.PublicKey
}

// signedFile returns the path of the signed contract.
func (src contractSource) signedFile() string {
	return strings.TrimSuffix(src.file, sourceSuffix) + signedSuffix
}

// readSignedFile reads a signed contract without verifying it. It also returns the signed text, including any binding.
// The contract is nil if the file is missing or contains something else.
func readSignedFile(name string) (*signed.Contract, string, error) {
	info, err := os.Stat(name)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil, "", nil
	case err != nil:
		return nil, "", command.Failf(command.ExitInternal, "", "%v", command.ShortenPathError(err))
	case !info.Mode().IsRegular():
		return nil, "", nil
	}
	saved, err := os.ReadFile(name)
	if err != nil {
		return nil, "", command.Failf(command.ExitInternal, "", "%v", command.ShortenPathError(err))
	}
	// Received and ReceivedBeside extract a signed document of the given kind from the file's text.
	document, err := signed.Received(string(saved), signed.ContractKinds()...)
	if err != nil {
		return nil, "", nil //nolint:nilerr // It is something else, and may be replaced.
	}
	c, err := signed.ReadContract(document)
	if err != nil {
		return nil, "", nil //nolint:nilerr // as above
	}
	if binding, err := signed.ReceivedBeside(string(saved), signed.BindingKind); err == nil && binding != "" {
		document += "\n" + binding
	}
	return c, document, nil
}

// checkOverwrite fails if the file has a later revision of the contract, or the same revision with different content.
// A colleague may have signed that revision.
func checkOverwrite(s *command.Session, name string, c *signed.Contract, document string) error {
	existing, existingDocument, err := readSignedFile(name)
	if err != nil {
		return err
	}
	if existing == nil || existing.ID != c.ID {
		return nil
	}
	next := fmt.Sprintf("Set `revision: %d`, or move the file away if you haven't sent that revision to anybody.",
		existing.Revision+1)
	switch {
	case c.Revision < existing.Revision:
		return command.Usagef(next, "%s: %s already has revision %d of contract %s; revision %d is older",
			s.Name(), name, existing.Revision, c.ID, c.Revision)
	case c.Revision == existing.Revision && !hasSameContent(existingDocument, document):
		return command.Usagef(next, "%s: %s already has revision %d of contract %s, with different content", s.Name(),
			name, c.Revision, c.ID)
	}
	return nil
}

// saveSigned writes a signed contract. The file may hold a renewal that has not begun yet, such as next year's revision
// while this year's is being amended. Such a renewal stays valid (rule C3), so it is first moved to a file of its own.
func saveSigned(s *command.Session, name string, c *signed.Contract, document string) error {
	existing, existingDocument, err := readSignedFile(name)
	if err != nil {
		return err
	}
	stem, hasSuffix := strings.CutSuffix(name, signedSuffix)
	sameContract := existing != nil && existing.ID == c.ID
	isFutureRenewal := sameContract && time.Now().Before(existing.Start) && outlasts(existing, c)
	if hasSuffix && isFutureRenewal {
		renewalFile := fmt.Sprintf("%s.revision-%d%s", stem, existing.Revision, signedSuffix)
		if err := checkOverwrite(s, renewalFile, existing, existingDocument); err != nil {
			return err
		}
		if err := s.Save(renewalFile, []byte(existingDocument+"\n"), command.PublicMode); err != nil {
			return err
		}
		s.Note("revision %d of contract %s begins on %s, and was moved to %s; "+
			"delete that file if the renewal is cancelled",
			existing.Revision, c.ID, humanize.FormatTime(existing.Start), renewalFile)
	}
	return s.Save(name, []byte(document+"\n"), command.PublicMode)
}

// outlasts reports whether revision a both begins and expires later than revision b.
func outlasts(a, b *signed.Contract) bool {
	return a.Start.After(b.Start) && a.Expiry.After(b.Expiry)
}

// hasSameContent reports whether two signed contracts are equal, except that after may add a binding to a cluster.
func hasSameContent(before, after string) bool {
	oldContract, oldBinding, wasBound := strings.Cut(before, "\n")
	newContract, newBinding, _ := strings.Cut(after, "\n")
	return signed.Payload(newContract) == signed.Payload(oldContract) &&
		(!wasBound || signed.Payload(newBinding) == signed.Payload(oldBinding))
}

// filesWithSuffix returns the paths of the files in dir whose names end with suffix.
func filesWithSuffix(s *command.Session, dir, suffix string) ([]string, error) {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil, s.Usagef("%v", command.ShortenPathError(err))
	}
	var names []string
	for _, entry := range entries {
		if strings.HasSuffix(entry.Name(), suffix) && !entry.IsDir() {
			names = append(names, filepath.Join(dir, entry.Name()))
		}
	}
	return names, nil
}

// readSources reads all YAML contracts in a directory, by contract id.
func readSources(s *command.Session, dir string) (map[string]contractSource, error) {
	if dir == "" {
		dir = "."
	}
	names, err := filesWithSuffix(s, dir, sourceSuffix)
	if err != nil {
		return nil, err
	}
	sources := map[string]contractSource{}
	for _, name := range names {
		text, err := s.ReadFile("--dir", name, command.MaxYAMLSize)
		if err != nil {
			return nil, err
		}
		c, cluster, parseErr := parseContract(name, text)
		if parseErr != nil {
			return nil, &command.Failure{
				Exit: command.ExitUsage, Code: "usage", Detail: parseErr.Error(),
				Next: "Fix the contract file; `licet help vendor sign` shows the format.",
			}
		}
		if other, duplicate := sources[c.ID]; duplicate {
			return nil, s.Usagef("%s and %s both define contract %s", other.file, name, c.ID)
		}
		sources[c.ID] = contractSource{name, text, c, cluster}
	}
	return sources, nil
}

// signAndBind signs a contract. If a cluster's key is given, a second line has the signed binding to that cluster.
func signAndBind(c *signed.Contract, cluster ed25519.PublicKey, key crypto.Signer) (string, error) {
	document, err := c.Sign(key)
	if err != nil || cluster == nil {
		return document, err
	}
	binding, err := c.Bind(cluster).Sign(key)
	return document + "\n" + binding, err
}
