package signing

import (
	"bytes"
	"crypto"
	"crypto/ed25519"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/cmd/licet/yamlfile"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/noun"
)

// A vendor's record is a directory with each contract's text in NAME.yaml, and beside it what was signed last, in NAME.contract.
const (
	textEnding   = ".yaml"
	signedEnding = ".contract"
)

// recorded is a contract of a record.
type recorded struct {
	file string
	// text is that of the YAML file, contract what it says.
	text     []byte
	contract *signed.Contract
	cluster  ed25519.PublicKey
}

// signedFile is where the signed contract is.
func (r recorded) signedFile() string { return strings.TrimSuffix(r.file, textEnding) + signedEnding }

// signedBefore is the contract in a file, which nobody has verified, and its text as signBound has it; nil if there is none.
func signedBefore(name string) (*signed.Contract, string, error) {
	info, err := os.Stat(name)
	if errors.Is(err, fs.ErrNotExist) || err == nil && !info.Mode().IsRegular() {
		return nil, "", nil
	}
	var saved []byte
	if err == nil {
		saved, err = os.ReadFile(name)
	}
	if err != nil {
		return nil, "", command.Failf(command.ExitInternal, "", "%v", command.PathError(err))
	}
	document, err := signed.Received(string(saved), signed.ContractKind, signed.FullContractKind)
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

// mayReplace refuses to write over a later revision of a contract, or over the same one with other content: somebody else signed it.
func mayReplace(s *command.Session, name string, c *signed.Contract, document string) error {
	before, text, err := signedBefore(name)
	if err != nil || before == nil || before.ID != c.ID {
		return err
	}
	next := fmt.Sprintf("Set `revision: %d`, or move the file away if nobody has that contract.", before.Revision+1)
	switch {
	case c.Revision < before.Revision:
		return command.Usagef(next, "%s: %s already has revision %d of contract %s; revision %d is older", s.Name(), name, before.Revision, c.ID, c.Revision)
	case c.Revision == before.Revision && !extends(text, document):
		return command.Usagef(next, "%s: %s already has a revision %d of contract %s, with other content", s.Name(), name, c.Revision, c.ID)
	}
	return nil
}

// extends reports whether a signed contract says all that another one does: it may only add for which cluster it is.
func extends(before, after string) bool {
	contract, binding, bound := strings.Cut(before, "\n")
	next, nextBinding, _ := strings.Cut(after, "\n")
	return signed.Payload(next) == signed.Payload(contract) && (!bound || signed.Payload(nextBinding) == signed.Payload(binding))
}

func vendorList(s *command.Session) error {
	dir := "."
	if len(s.Args) > 0 {
		dir = s.Args[0]
	}
	names, err := inRecord(s, dir, signedEnding)
	if err != nil {
		return err
	}
	type listed struct {
		*signed.Contract
		File string `json:"file"`
	}
	list := []listed{}
	for _, name := range names {
		c, _, err := signedBefore(name)
		if err != nil {
			return err
		}
		if c == nil {
			s.Note("%s has no signed contract", name)
			continue
		}
		list = append(list, listed{c, name})
	}
	slices.SortStableFunc(list, func(a, b listed) int { return a.Ends().Compare(b.Ends()) })
	return s.PrintOwn(map[string]any{"contracts": list}, func(p *command.Page) {
		var rows [][]string
		for _, x := range list {
			rows = append(rows, []string{x.ID, noun.Number(x.Revision), x.Customer, noun.When(x.Start), noun.When(x.Expiry), noun.When(x.Ends()), x.File})
		}
		p.Table([]string{"ID", "REVISION", "CUSTOMER", "START", "EXPIRY", "ENDS", "FILE"}, rows)
	})
}

// inRecord are the files of a directory that end in some way.
func inRecord(s *command.Session, dir, ending string) ([]string, error) {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil, s.Usagef("%v", command.PathError(err))
	}
	var names []string
	for _, x := range entries {
		if strings.HasSuffix(x.Name(), ending) && !x.IsDir() {
			names = append(names, filepath.Join(dir, x.Name()))
		}
	}
	return names, nil
}

func vendorRenew(s *command.Session) error {
	key, err := signerOf(s)
	if err != nil {
		return err
	}
	wanted, err := renewalsOf(s, s.Args[0])
	if err != nil {
		return err
	}
	record, err := readRecord(s, s.String("dir"))
	if err != nil {
		return err
	}
	var renewed []recorded
	var documents []string
	var faults []string
	for _, w := range wanted {
		old, ok := record[w.id]
		if !ok {
			faults = append(faults, fmt.Sprintf("%s:%d: no file of the directory has contract %.80s", s.Args[0], w.line, w.id))
			continue
		}
		next, document, err := old.renew(w.expiry, key)
		if err != nil {
			faults = append(faults, fmt.Sprintf("%s:%d: %v", s.Args[0], w.line, err))
			continue
		}
		renewed, documents = append(renewed, next), append(documents, document)
	}
	if len(faults) > 0 {
		return command.Usagef("Nothing was signed. Correct the list or the contracts, and run the command again.", "%s", strings.Join(faults, "\n"))
	}
	for i, x := range renewed {
		if err := errors.Join(s.Save(x.signedFile(), []byte(documents[i]+"\n"), command.PublicMode), s.Save(x.file, x.text, command.PublicMode)); err != nil {
			return err
		}
	}
	return s.PrintOwn(map[string]any{"renewed": len(renewed)}, func(p *command.Page) {
		var rows [][]string
		for _, x := range renewed {
			rows = append(rows, []string{x.contract.ID, noun.Number(x.contract.Revision), noun.When(x.contract.Expiry), x.signedFile()})
		}
		p.Table([]string{"ID", "REVISION", "EXPIRY", "FILE"}, rows)
	})
}

// renewal is a line of a list: which contract, until when.
type renewal struct {
	line       int
	id, expiry string
}

// renewalsOf reads a list of ids and dates, also as spreadsheets save it, with or without a header.
func renewalsOf(s *command.Session, name string) (list []renewal, err error) {
	saved, err := s.ReadFile("LIST", name, command.MaxInput)
	if err != nil {
		return nil, err
	}
	seen := map[string]int{}
	for i, line := range strings.Split(string(saved), "\n") {
		cells := strings.FieldsFunc(line, func(r rune) bool { return strings.ContainsRune(",; \t\r\"", r) })
		switch {
		case len(cells) == 0, i == 0 && strings.EqualFold(cells[0], "id"):
			continue
		case len(cells) != 2:
			return nil, s.Usagef("%s:%d: a line has an id and a date, such as acme-2026,2027-12-31", name, i+1)
		case seen[cells[0]] != 0:
			return nil, s.Usagef("%s:%d: contract %.80s is in line %d, too", name, i+1, cells[0], seen[cells[0]])
		}
		seen[cells[0]] = i + 1
		list = append(list, renewal{i + 1, cells[0], cells[1]})
	}
	if len(list) == 0 {
		return nil, s.Usagef("%s: there is no contract in it", name)
	}
	return list, nil
}

// readRecord reads the texts of all contracts, by id.
func readRecord(s *command.Session, dir string) (map[string]recorded, error) {
	if dir == "" {
		dir = "."
	}
	names, err := inRecord(s, dir, textEnding)
	if err != nil {
		return nil, err
	}
	record := map[string]recorded{}
	for _, name := range names {
		text, err := s.ReadFile("--dir", name, yamlfile.MaxBytes)
		if err != nil {
			return nil, err
		}
		c, cluster, faults := parseContract(name, text)
		if faults != nil {
			return nil, &command.Failure{Exit: command.ExitUsage, Code: "usage", Detail: faults.Error(), Next: "Correct the contract; `licet help vendor sign` shows its form."}
		}
		if other, twice := record[c.ID]; twice {
			return nil, s.Usagef("%s and %s both have contract %s", other.file, name, c.ID)
		}
		record[c.ID] = recorded{name, text, c, cluster}
	}
	return record, nil
}

// renew is the next revision of a contract, with another end.
func (r recorded) renew(expiry string, key crypto.Signer) (next recorded, document string, err error) {
	revision := r.contract.Revision
	if before, _, err := signedBefore(r.signedFile()); err != nil {
		return next, "", err
	} else if before != nil && before.ID == r.contract.ID {
		revision = max(revision, before.Revision)
	}
	text := withField(withField(r.text, "revision", strconv.FormatUint(revision+1, 10)), "expiry", expiry)
	c, cluster, faults := parseContract(r.file, text)
	if faults != nil {
		return next, "", faults
	}
	if !c.Expiry.After(r.contract.Expiry) {
		return next, "", fmt.Errorf("contract %s already lasts until %s", c.ID, noun.When(r.contract.Expiry))
	}
	document, err = signBound(c, cluster, key)
	return recorded{r.file, text, c, cluster}, document, err
}

// withField replaces the value of a field of the contract itself, and keeps all else that people wrote.
func withField(text []byte, field, value string) []byte {
	line := regexp.MustCompile(`(?m)^(` + field + `:[ \t]*)[^ \t#\r\n][^#\r\n]*?([ \t]*(?:#.*)?\r?)$`)
	return line.ReplaceAll(bytes.Clone(text), []byte("${1}"+value+"${2}"))
}

// signBound signs a contract, and on the next line for which cluster it is, if that is said.
func signBound(c *signed.Contract, cluster ed25519.PublicKey, key crypto.Signer) (string, error) {
	document, err := c.Sign(key)
	if err != nil || cluster == nil {
		return document, err
	}
	binding, err := c.Bind(cluster).Sign(key)
	return document + "\n" + binding, err
}
