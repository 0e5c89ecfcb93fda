package signing

import (
	"cmp"
	"crypto"
	"crypto/ed25519"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/humanize"
)

// A vendor keeps their contracts in a directory. NAME.yaml is the source of a contract, and NAME.contract is its last
// signed revision. A signed file has the contract on its first line. An optional second line has the binding, a signed
// document that ties the contract to one cluster.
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
	// document is the signed contract with its binding, once it has been signed.
	document string
}

func (src contractSource) signedFile() string {
	return strings.TrimSuffix(src.file, sourceSuffix) + signedSuffix
}

// readSignedFile reads a signed contract without verifying it. It also returns the signed text, including any binding.
// The contract is nil if the file is missing or contains something else.
func readSignedFile(name string) (*signed.Contract, string, error) {
	info, err := os.Stat(name)
	switch {
	case errors.Is(err, fs.ErrNotExist), err == nil && !info.Mode().IsRegular():
		return nil, "", nil
	case err != nil:
		return nil, "", fileError(err)
	}
	saved, err := os.ReadFile(name)
	if err != nil {
		return nil, "", fileError(err)
	}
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

// lastSigned returns the highest revision of the source's contract in the files, or nil.
func (src contractSource) lastSigned(files ...string) (last *signed.Contract, err error) {
	for _, name := range files {
		c, _, err := readSignedFile(name)
		if err != nil {
			return nil, err
		}
		if c != nil && c.ID == src.contract.ID && (last == nil || c.Revision > last.Revision) {
			last = c
		}
	}
	return last, nil
}

// defaultBorrowDays limits how long the saved copy of a returned seat keeps working, unless the vendor says otherwise.
const defaultBorrowDays = 30

// sign signs the source. A product without a borrowing term keeps what it has in last, which is the contract's last
// signed revision or nil. Any other gets the default (rule C8).
func (src *contractSource) sign(s *command.Session, last *signed.Contract, key crypto.Signer) (err error) {
	c := src.contract
	terms := map[string]signed.Terms{}
	maps.Copy(terms, c.Terms)
	byDefault, usesDefault := signed.BorrowTerms{Days: defaultBorrowDays, EarlyReturn: true}, false
	for _, name := range slices.Sorted(maps.Keys(c.Products)) {
		own := terms[name]
		switch {
		case own.Borrow != nil || c.Products[name].Model != signed.Floating: // a project token can't be borrowed
		case last != nil && last.Products[name].Model == signed.Floating:
			own.Borrow = last.Terms[name].Borrow
			if own.Borrow != nil && *own.Borrow != byDefault {
				s.Note("%s has no `borrow` term, so it keeps that of revision %d of contract %s",
					name, last.Revision, c.ID)
			}
		default:
			own.Borrow = &byDefault
			usesDefault = true
		}
		if !own.IsZero() {
			terms[name] = own
		}
	}
	if len(terms) > 0 {
		c.Terms = terms
	}

	if usesDefault && last == nil && c.Revision > 1 {
		s.Note("found no signed revision of contract %s, so a product without a `borrow` term can be borrowed "+
			"for %d days", c.ID, defaultBorrowDays)
	}
	src.document, err = c.SignAndBind(src.cluster, key)
	return err
}

// checkOverwrite fails if the file has a later revision of the contract, or the same revision with different content.
// A colleague may have signed that revision.
func (src contractSource) checkOverwrite(s *command.Session, name string) error {
	c := src.contract
	existing, existingDocument, err := readSignedFile(name)
	if existing == nil || existing.ID != c.ID {
		return err
	}
	next := fmt.Sprintf("Set `revision: %d`, or move the file away if you haven't sent that revision to anybody.",
		existing.Revision+1)
	switch {
	case c.Revision < existing.Revision:
		return command.Usagef(next, "%s: %s already has revision %d of contract %s; revision %d is older",
			s.Name(), name, existing.Revision, c.ID, c.Revision)
	case c.Revision == existing.Revision && !hasSameContent(existingDocument, src.document):
		return command.Usagef(next, "%s: %s already has revision %d of contract %s, with different content", s.Name(),
			name, c.Revision, c.ID)
	}
	return nil
}

// save writes the signed contract. The file may hold a renewal that has not begun yet, such as next year's revision
// while this year's is being amended. Such a renewal stays valid (rule C3), so it is first moved to a file of its own.
func (src contractSource) save(s *command.Session, name string) error {
	existing, existingDocument, err := readSignedFile(name)
	if err != nil {
		return err
	}
	stem, hasSuffix := strings.CutSuffix(name, signedSuffix)
	sameContract := existing != nil && existing.ID == src.contract.ID
	if hasSuffix && sameContract && time.Now().Before(existing.Start) && outlasts(existing, src.contract) {
		renewalFile := fmt.Sprintf("%s.revision-%d%s", stem, existing.Revision, signedSuffix)
		future := contractSource{contract: existing, document: existingDocument}
		if err := future.checkOverwrite(s, renewalFile); err != nil {
			return err
		}
		if err := s.Save(renewalFile, []byte(existingDocument+"\n"), command.PublicMode); err != nil {
			return err
		}
		s.Note("revision %d of contract %s begins on %s, and was moved to %s; "+
			"delete that file if the renewal is cancelled",
			existing.Revision, existing.ID, humanize.FormatTime(existing.Start), renewalFile)
	}
	return s.Save(name, []byte(src.document+"\n"), command.PublicMode)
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
	names, err := filesWithSuffix(s, cmp.Or(dir, "."), sourceSuffix)
	if err != nil {
		return nil, err
	}
	sources := map[string]contractSource{}
	for _, name := range names {
		source, err := readSource(s, "--dir", name)
		if err != nil {
			return nil, err
		}
		id := source.contract.ID
		if other, duplicate := sources[id]; duplicate {
			return nil, s.Usagef("%s and %s both define contract %s", other.file, name, id)
		}
		sources[id] = source
	}
	return sources, nil
}

func readSource(s *command.Session, argument, name string) (source contractSource, err error) {
	source.file = name
	if source.text, err = s.ReadFile(argument, name, command.MaxYAMLSize); err != nil {
		return source, err
	}
	if source.contract, source.cluster, err = parseContract(name, source.text); err != nil {
		err = command.Usagef("Fix the contract file; `licet help vendor sign` shows the format.", "%v", err)
	}
	return source, err
}

// listEntry is a row of `licet vendor list`.
type listEntry struct {
	*signed.Contract
	Updates     map[string]time.Time `json:"updates,omitempty"`
	TrialDays   uint32               `json:"trial_days,omitempty"`
	Application string               `json:"application,omitempty"`
	File        string               `json:"file"`
	NotBegun    bool                 `json:"not_begun,omitempty"`
	FollowedBy  uint64               `json:"followed_by,omitempty"`
	// due is when the vendor has to act next: the end of the contract, or of a product's updates.
	due time.Time
}

func (entry listEntry) state() string {
	var states []string
	if entry.TrialDays > 0 {
		states = append(states, "trial of "+humanize.Plural(entry.TrialDays, "day"))
	}
	switch {
	case entry.FollowedBy != 0:
		states = append(states, fmt.Sprintf("followed by revision %d", entry.FollowedBy))
	case entry.NotBegun:
		states = append(states, "not begun")
	}
	return strings.Join(states, ", ")
}

func runList(s *command.Session) error {
	dir := "."
	if len(s.Args) > 0 {
		dir = s.Args[0]
	}
	names, err := filesWithSuffix(s, dir, signedSuffix)
	if err != nil {
		return err
	}
	list := []listEntry{}
	revisions := map[string][]*signed.Contract{}
	for _, name := range names {
		c, _, err := readSignedFile(name)
		if err != nil {
			return err
		}
		if c == nil {
			s.Note("%s contains no signed contract", name)
			continue
		}
		list = append(list, listEntry{
			Contract: c, Updates: c.Updates, TrialDays: c.TrialDays, File: name, NotBegun: time.Now().Before(c.Start),
			Application: c.Application,
		})
		revisions[c.ID] = append(revisions[c.ID], c)
	}
	for i, entry := range list {
		successor := findSuccessor(entry.Contract, revisions[entry.ID])
		ends := append(slices.Collect(maps.Values(successor.Updates)), successor.Ends())
		list[i].due = slices.MinFunc(ends, time.Time.Compare)
		if successor != entry.Contract {
			list[i].FollowedBy = successor.Revision
		}
	}
	slices.SortStableFunc(list, func(a, b listEntry) int {
		return cmp.Or(a.due.Compare(b.due), strings.Compare(a.ID, b.ID), a.Start.Compare(b.Start))
	})
	if len(list) == 0 {
		s.Note("%s has no .contract files. For the vendors that you buy from, run `licet contract vendor list`", dir)
	}
	return s.PrintValue(map[string]any{"contracts": list}, func(p *command.Page) {
		var rows [][]any
		for _, entry := range list {
			rows = append(rows, []any{
				entry.ID,
				entry.Revision,
				entry.Customer,
				noun.FirstDay(entry.Start),
				noun.LastDay(entry.Expiry),
				noun.LastDay(entry.Ends()),
				updatesCell(entry.Contract),
				entry.File,
				noun.Code{Code: cmp.Or(entry.state(), "-"), Words: entry.state()},
			})
		}
		p.Table([]string{
			"ID", "REVISION", "CUSTOMER", "START?", "EXPIRY|EXPIRY|VALID UNTIL!", "ENDS|ENDS|GRACE PERIOD UNTIL?",
			"UPDATES", "FILE?", "STATE",
		}, rows)
	})
}

// findSuccessor returns the highest revision that replaces c or continues it without a gap. It returns c if there is
// none.
func findSuccessor(c *signed.Contract, revisions []*signed.Contract) *signed.Contract {
	successor := c
	for _, other := range revisions {
		encloses := other.Start.Before(c.Start) && !other.Expiry.Before(c.Expiry)
		covers := other.Start.Equal(c.Start) || encloses
		replaces := other.Revision > c.Revision && covers
		continues := outlasts(other, c) && !other.Start.After(c.Ends())
		if (replaces || continues) && (successor == c || other.Revision > successor.Revision) {
			successor = other
		}
	}
	return successor
}

// updatesCell formats the earliest end of a contract's updates for a table.
func updatesCell(c *signed.Contract) noun.Code {
	if len(c.Updates) == 0 {
		return noun.Code{Code: "-"}
	}
	return noun.LastDay(slices.MinFunc(slices.Collect(maps.Values(c.Updates)), time.Time.Compare))
}
