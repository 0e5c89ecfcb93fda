package api_test

import (
	"strings"
	"testing"
	"time"

	"github.com/licet/licet/api/apiv1"
)

// R5: seat hours by person follow the right to see names.
func TestReportsOfARenewal(t *testing.T) {
	f, _ := newSampleFixture(t)
	reader := f.token(`"name":"r","role":"auditor","only":"reports"`).Token
	f.node.setNow(f.node.now.Add(time.Minute))
	for path, want := range map[string]string{
		"verdict":                   `"advice":"too_little_history"`,
		"usage?zone=-19800":         `T05:30:00Z","peak"`,
		"week?zone=Europe/Paris":    `"weekday":"Sun","hour":23`,
		"seat-hours?by=user":        `"of":"person-`,
		"seat-hours?by=cost-centre": `"charges":[{"of":"","product":"cad"`,
	} {
		text := string(f.getAs(reader, "/v1/reports/"+path).want(200).body)
		if !strings.Contains(text, want) || strings.Contains(text, "ann") {
			t.Errorf("report %s = %s, want %q and no mention of ann", path, text, want)
		}
	}
	f.getAs(reader, "/v1/reports/seat-hours?by=user&names=true").refused(apiv1.CodeForbidden)
	if text := string(f.get("/v1/reports/seat-hours?by=user&names=true").want(200).body); !strings.Contains(text, `"of":"ann`) {
		t.Errorf("report = %v, want ann's real name", text)
	}
	for _, path := range []string{"verdict?pool=design", "week?zone=Paris", "verdict?zone=UTC", "seat-hours?by=day"} {
		f.get("/v1/reports/" + path).want(400)
	}
}

// A price shows in the reports of the company, but not in those of a customer.
func TestPrices(t *testing.T) {
	f, _ := newSampleFixture(t)
	put := func(product, body string) *reply {
		return f.do(request{method: "PUT", path: "/v1/prices/" + product, body: body})
	}
	put("cda", `{"cents":1}`).refused(apiv1.CodeNoPool)
	put("cad", `{"cents":1,"vendor":"nobody"}`).refused(apiv1.CodeNoPool)
	put("cad", `{"cents":420050}`).want(200)
	customer := into[apiv1.ContractList](f.get("/v1/contracts")).Contracts[0].Customer
	// The second token makes the customer a hosted one, whose seats the company no longer buys.
	customers := `"role":"site-operator","customer":"` + customer + `"`
	for _, who := range []string{`"role":"auditor","only":"reports"`, customers} {
		sees := who != customers
		text := string(f.getAs(f.token(`"name":"r",`+who).Token, "/v1/reports/verdict").want(200).body)
		if strings.Contains(text, `"price":4200.5`) != sees || !strings.Contains(text, `"product":"cad"`) {
			t.Errorf("recommendation for %s = %s, want product cad, with price shown=%t", who, text, sees)
		}
	}
	put("cad", `{"cents":0}`).want(200)
	if len(into[apiv1.PriceList](f.get("/v1/prices")).Prices) != 0 {
		t.Error("the price has stayed")
	}
	f.do(request{
		method: "POST", path: "/v1/pools",
		body: `{"name":"bench","contract":"own:bench","size":1,"products":{"cad":{}}}`,
	}).want(201)
	put("cad", `{"cents":1}`).refused(apiv1.CodeProductAmbiguous)
	if x := into[apiv1.Price](put("cad", `{"cents":1,"vendor":"own"}`).want(200)); x.Vendor != "own" {
		t.Errorf("price = %+v, want vendor own", x)
	}
}
