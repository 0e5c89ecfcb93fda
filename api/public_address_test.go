package api_test

import (
	"slices"
	"testing"

	"github.com/licet/licet/api"
	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/internal/connection"
)

func TestCustomerGetsOnlyThePublicAddress(t *testing.T) {
	const public = "https://public.example"
	f := newFixture(t)
	f.node.endpoints = []string{"https://lyon.internal"}
	var err error
	f.handler, err = api.New(api.Options{
		Node:            f.node,
		Tokens:          []api.Token{api.NewRootToken("operator", token)},
		VerifyOIDCToken: f.verify,
		PublicURL:       public,
	})
	if err != nil {
		t.Fatal(err)
	}
	order := `{"document":"` + purchase(t, "bolt", 1, "Bolt", 1) + `"}`
	setup := into[apiv1.CustomerSetup](visitor{f, token, ""}.ask("POST", "customers", order).want(200))
	file, err := connection.Read(setup.ConnectionString)
	if err != nil {
		t.Fatal(err)
	}
	admin, _ := f.people(setup)
	for source, got := range map[string][]string{
		"connection string": file.Endpoints,
		"list of endpoints": into[apiv1.EndpointList](admin.ask("GET", "cluster/endpoints", "").want(200)).Endpoints,
		"status":            {into[apiv1.NodeStatus](admin.ask("GET", "status", "").want(200)).PublicURL},
	} {
		if !slices.Equal(got, []string{public}) {
			t.Errorf("the %s has %q, want only %s", source, got, public)
		}
	}
}
