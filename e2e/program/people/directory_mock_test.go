package people

import (
	"net"
	"strconv"
	"sync"
	"testing"

	"github.com/go-asn1-ber/asn1-ber"
	"github.com/go-ldap/ldap/v3"
)

// mockDirectory is an LDAP server that returns all its entries for any search.
type mockDirectory struct {
	url string
	mu  sync.Mutex
	now directoryState
}

// directoryState is the content of a mockDirectory, and the legal ways in which it answers.
type directoryState struct {
	entries []*ldap.Entry
	// A request for more than largestPage entries gets a shorter page, or else the result code refusesPage. With a
	// largestPage of 0, the directory refuses or ignores all paging.
	largestPage int
	refusesPage uint16
	// emptyPages puts a page without entries before every other page.
	emptyPages bool
	// failure is the result code that comes in place of the last entry. With ldap.ErrorNetwork, the server hangs up.
	failure uint16
}

func startMockDirectory(t *testing.T) *mockDirectory {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	d := &mockDirectory{url: "ldap://" + listener.Addr().String()}
	var serving sync.WaitGroup
	serving.Go(func() {
		for {
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			d.mu.Lock()
			state := d.now
			d.mu.Unlock()
			serving.Go(func() { state.serve(conn) })
		}
	})
	t.Cleanup(func() {
		listener.Close()
		serving.Wait()
	})
	return d
}

func (d *mockDirectory) set(state directoryState) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.now = state
}

func (d directoryState) serve(conn net.Conn) {
	defer conn.Close()
	sentEmptyPage := false
	for {
		request, err := ber.ReadPacket(conn)
		if err != nil || request.Children[1].Tag != ldap.ApplicationSearchRequest {
			return
		}
		send := func(parts ...*ber.Packet) {
			id := ber.NewInteger(ber.ClassUniversal, ber.TypePrimitive, ber.TagInteger, request.Children[0].Value, "")
			message := berList(ber.ClassUniversal, ber.TagSequence, append([]*ber.Packet{id}, parts...)...)
			_, _ = conn.Write(message.Bytes())
		}
		var paging *ldap.ControlPaging
		if len(request.Children) > 2 {
			control, _ := ldap.DecodeControl(request.Children[2].Children[0])
			paging, _ = control.(*ldap.ControlPaging)
		}

		from, to := 0, len(d.entries)
		isPaged := paging != nil && d.largestPage > 0
		if paging != nil && int(paging.PagingSize) > d.largestPage && d.refusesPage != 0 {
			send(searchDone(d.refusesPage))
			continue
		}
		if isPaged {
			from, _ = strconv.Atoi(string(paging.Cookie)) // an empty cookie is 0
			to = min(to, from+min(d.largestPage, int(paging.PagingSize)))
			sentEmptyPage = d.emptyPages && !sentEmptyPage
			if sentEmptyPage {
				to = from
			}
		}

		fails := d.failure != 0 && to == len(d.entries)
		if fails {
			to--
		}
		for _, entry := range d.entries[from:to] {
			send(searchEntry(entry))
		}
		switch {
		case fails && d.failure == ldap.ErrorNetwork:
			return
		case fails:
			send(searchDone(d.failure))
		case isPaged:
			next := new(ldap.ControlPaging)
			if to < len(d.entries) {
				next.Cookie = []byte(strconv.Itoa(to))
			}
			send(searchDone(0), berList(ber.ClassContext, 0, next.Encode()))
		default:
			send(searchDone(0))
		}
	}
}

func searchEntry(entry *ldap.Entry) *ber.Packet {
	attributes := berList(ber.ClassUniversal, ber.TagSequence)
	for _, a := range entry.Attributes {
		values := berList(ber.ClassUniversal, ber.TagSet)
		for _, value := range a.Values {
			values.AppendChild(berText(value))
		}
		attributes.AppendChild(berList(ber.ClassUniversal, ber.TagSequence, berText(a.Name), values))
	}
	return berList(ber.ClassApplication, ldap.ApplicationSearchResultEntry, berText(entry.DN), attributes)
}

func searchDone(code uint16) *ber.Packet {
	result := ber.NewInteger(ber.ClassUniversal, ber.TypePrimitive, ber.TagEnumerated, int64(code), "")
	return berList(ber.ClassApplication, ldap.ApplicationSearchResultDone, result, berText(""), berText(""))
}

func berList(class ber.Class, tag ber.Tag, children ...*ber.Packet) *ber.Packet {
	list := ber.Encode(class, ber.TypeConstructed, tag, nil, "")
	for _, child := range children {
		list.AppendChild(child)
	}
	return list
}

func berText(text string) *ber.Packet {
	return ber.NewString(ber.ClassUniversal, ber.TypePrimitive, ber.TagOctetString, text, "")
}
