package accounts_test

import (
	"strings"
	"testing"
	"time"

	"github.com/licet/licet/fsm"
	"github.com/licet/licet/fsm/fsmpb"
	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/refusals"
	"github.com/licet/licet/fsm/signed"
	. "github.com/licet/licet/internal/testsupport/fsmtest"
)

// A7: a license request can be for a product, and then for a single seat.
func TestRequestForAProduct(t *testing.T) {
	r := DeskReplica(t, func(*signed.Contract) {})
	open := func(cmd *fsmpb.OpenLicenseRequest) *fsmpb.Body {
		cmd.Contract, cmd.Seats = "acme", 1
		return &fsmpb.Body{Kind: &fsmpb.Body_OpenLicenseRequest{OpenLicenseRequest: cmd}}
	}
	if x := r.Must(open(&fsmpb.OpenLicenseRequest{Product: "cad"})).GetLicenseRequest(); x.Product != "cad" ||
		x.Seats != 1 {
		t.Errorf("the license request is %v, want 1 seat of cad", x)
	}
	r.MustFail(refusals.Invalid, open(&fsmpb.OpenLicenseRequest{Product: "cad", Area: "primary"}))
	r.MustFail(refusals.RequestTooSmall, open(&fsmpb.OpenLicenseRequest{Area: "primary"}))
	CheckRestored(t, r.State)
}

// A7: an answered or rejected license request creates a notice, but a withdrawn one does not.
func TestAnswersAreTold(t *testing.T) {
	r := ClaroReplica(t)
	for range 4 {
		r.Must(OpenRequestBody("claro", "extranet", "", 5))
	}
	r.Must(CloseRequestBody(1, true, ""))
	r.Must(CloseRequestBody(2, false, "no budget"))
	next := NewContract("claro", 2, map[string]uint64{"primary": 1_000_000, "extranet": 10})
	next.Answers = []uint64{3}
	r.Must(ContractBody(MustSign(t, next, VendorKey)))
	WantNotices(t, "answers", r.PostNotices(), "request_answered it@example.com claro 0 0",
		"request_answered it@example.com claro 0 0")
	list := r.State.View().Notices(0, 10)
	if list[0].StateName() != "rejected" || list[0].Answer != "no budget" || list[1].StateName() != "answered" ||
		list[1].Request != 3 {
		t.Errorf("got %+v and %+v, want a rejection with its reason, then the answer to request 3", list[0], list[1])
	}
	r.Must(CloseRequestBody(4, false, ""))
	r.Now = r.Now.Add(25 * time.Hour)
	WantNotices(t, "an old answer", r.PostNotices())
}

// A7
func TestMalformedLicenseRequests(t *testing.T) {
	r := ClaroReplica(t)
	for what, cmd := range map[string]*fsmpb.OpenLicenseRequest{
		"area":        {Area: "no area", Seats: 5},
		"product":     {Product: "no product", Seats: 5},
		"source":      {Area: "primary", From: "no area", Seats: 5},
		"same area":   {Area: "primary", From: "primary", Seats: 5},
		"moved seats": {Product: "cad", From: "primary", Seats: 5},
		"no seats":    {Area: "primary"},
		"note":        {Area: "primary", Seats: 5, Note: strings.Repeat("x", plain.MaxNote+1)},
	} {
		cmd.Contract = "claro"
		ExpectRefusal(t, what, r.Do(fsm.BodyOf(cmd)).Refusal, refusals.Invalid)
	}
}
