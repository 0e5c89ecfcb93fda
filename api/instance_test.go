package api_test

import (
	"testing"

	"github.com/licet/licet/api/apiv1"
)

// I14
func TestReplacedKeyCannotFetchItsSuccessor(t *testing.T) {
	f, _ := newSampleFixture(t)
	const path = "/v1/instances/1/key"
	leaked := into[apiv1.LicenseKey](f.get(path).want(200)).Key
	f.getAs(leaked, path).want(200)
	next := into[apiv1.Instance](f.do(request{method: "POST", path: path}).want(200)).Key
	f.getAs(leaked, path).want(401).refused(apiv1.CodeUnauthorized)
	f.getAs(next, path).want(200)

	f.do(request{method: "POST", path: "/v1/instances/99/key"}).refused(apiv1.CodeInstanceNotFound)
	f.do(request{method: "DELETE", path: "/v1/instances/1"}).want(200)
	f.do(request{method: "POST", path: path}).refused(apiv1.CodeInstanceRemoved)
}
