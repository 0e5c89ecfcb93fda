package api

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protopath"
	"google.golang.org/protobuf/reflect/protorange"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/api/internal/request"
	"github.com/licet/licet/api/internal/traces"
	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/notices"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/subject"
	"github.com/licet/licet/fsm/tokens"
	"github.com/licet/licet/fsm/trail"
	"github.com/licet/licet/internal/input/names"
)

// This file exports everything that licet stores about one person, to answer a request for access to personal
// data. The export has the records in the current state, and the person's history from the audit trail.
//
// A vendor's cluster can host several customers. If such a customer asks, the export has only that customer's data.

// showPerson streams everything stored about a person as an apiv1.PersonFile, one record per line.
func (s *service) showPerson(c *call) (*response, error) {
	name := c.form.Text("name", request.Normalised(plain.CheckLine))
	if err := c.form.Finish(); err != nil {
		return nil, err
	}
	v, err := s.readView(c)
	if err != nil {
		return nil, err
	}
	return s.streamFromTrail(c, v, "application/json", func(stream *trailStream) {
		s.recordAccess(c, trail.AccessPerson, "")
		file := s.preparePersonFile(c, v, stream, name)
		now := s.Node.Wall().UTC().Format(time.RFC3339)
		file.writeText(fmt.Sprintf(`{"node":%q,"made":%q,"name":`, s.Node.ID(), now))
		file.writeLine(names.Person(name))
		file.beginList(`,"stored":[`)
		for _, m := range v.RecordsAbout(file.redactor) {
			file.writeStateRecord(m)
		}
		file.beginList(`],"history":[`)
		missing := file.writeHistory()
		file.writeText(`],"missing":`)
		file.writeLine(missing)
		file.writeText("}\n")
	})
}

// preparePersonFile searches the audit trail for the names under which a person appears, and returns a personFile that
// recognises them. If the caller is a hosted customer, only that customer's data counts. Errors go to stream.err.
func (s *service) preparePersonFile(c *call, v *fsm.View, stream *trailStream, name string) *personFile {
	spellings := names.Spellings(name)
	search := &traces.Search{View: v}
	yield := stream.yieldWithSpaces
	if c.customer != "" {
		// Find out what has belonged to the customer over time, and limit the search to that.
		owners := &ownerHistory{Owners: fsm.NewOwners()}
		stream.err = s.readOwnerHistory(c, v, owners, yield)
		search.Belongings = owners.Belongings(c.customer)
	}
	allNames := slices.Concat(spellings, v.OtherNames(spellings))
	keepSearching := func() bool { return yield() == nil }
	err := search.Run(stream.auditDir, allNames, keepSearching)
	stream.err = cmp.Or(stream.err, err)
	file := &personFile{
		trailStream: stream,
		belongings:  search.CompleteBelongings(search.Belongings),
		spellings:   search.Spellings,
		ownSeats:    map[subject.Reference]bool{},
	}
	file.redactor = trail.EraserWithin(file.belongings, search.Spellings, search.TextsToErase())
	return file
}

// yieldWithSpaces lets a long search give way to the node's writes. It keeps the connection alive by sending spaces,
// which JSON ignores. An error means that the search must stop.
func (s *trailStream) yieldWithSpaces() error {
	return s.yield(func() { s.writeText(" ") })
}

// personFile writes the JSON of an apiv1.PersonFile piece by piece, because a history can be long.
type personFile struct {
	*trailStream
	// redactor finds the person's records, and hides other people in them. It changes nothing that is stored.
	redactor *trail.Eraser
	// belongings says which parts of the audit trail are the calling customer's. It is nil for other callers.
	belongings *fsmpb.Belongings
	spellings  []string
	// ownSeats holds the person's leases and tickets, because later entries refer to them by id only.
	ownSeats map[subject.Reference]bool
	// tokenActors has the names under which the person's tokens appear in the audit trail.
	tokenActors []string
	// separator precedes the next record of the current list.
	separator string
}

func (f *personFile) beginList(opening string) {
	f.writeText(opening + "\n")
	f.separator = " "
}

func (f *personFile) writeRecord(x apiv1.PersonRecord) {
	f.writeText(f.separator)
	f.writeLine(x)
	f.separator = ","
}

// encodeRedacted encodes a record as JSON, without the data of other people and customers.
func (f *personFile) encodeRedacted(m proto.Message) json.RawMessage {
	f.redactor.HideOthers(m)
	if f.belongings != nil {
		// If a checkout used a token of the vendor, its candidate pools may include those of other customers.
		clearCandidatePools(m)
	}
	text, err := subject.MessageJSON(m)
	f.err = cmp.Or(f.err, err)
	return json.RawMessage(notices.StripURLPaths(string(text))) // the path of a webhook's URL is secret
}

// clearCandidatePools removes the list of pools from each Choice in a message, at any depth.
func clearCandidatePools(m proto.Message) {
	_ = protorange.Range(m.ProtoReflect(), func(path protopath.Values) error { // the callback never fails
		visited := path.Index(-1).Value.Interface()
		if part, ok := visited.(protoreflect.Message); ok {
			if choice, ok := part.Interface().(*fsmpb.Choice); ok {
				choice.Pools = nil
			}
		}
		return nil
	})
}

// writeStateRecord writes a record of the state, and remembers the actor names of the person's tokens.
func (f *personFile) writeStateRecord(record proto.Message) {
	if token, ok := record.(*fsmpb.TokenRecord); ok && (f.isPerson(token.Name) || f.isPerson(token.Scope.GetUser())) {
		f.tokenActors = append(f.tokenActors, tokens.TokenFromProto(token).Principal().Actor())
	}
	kind := strings.TrimSuffix(string(proto.MessageName(record).Name()), "Record")
	f.writeRecord(apiv1.PersonRecord{Kind: strings.ToLower(kind), Data: f.encodeRedacted(record)})
}

func (f *personFile) isPerson(name string) bool {
	return slices.Contains(f.spellings, names.LowerASCII(name))
}
