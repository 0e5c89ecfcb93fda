package client

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"strings"

	"github.com/licet/licet/fsm/plain"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/input/names"
)

// route is an HTTP method and a path from api/spec, such as "GET /v1/audit/{seq}". Its methods create a request.
// Their ids arguments fill the path's parameters in order.
type route string

// request creates a request, and replaces each {name} in the path with the next id. It records invalid ids in the
// request, which then fails without being sent.
func (rt route) request(ids []any) *request {
	method, rest, _ := strings.Cut(string(rt), " ")
	r := &request{method: method, query: url.Values{}}
	var errs error
	for _, id := range ids {
		var before, name string
		before, rest, _ = strings.Cut(rest, "{")
		name, rest, _ = strings.Cut(rest, "}")
		text := fmt.Sprint(id)
		errs = errors.Join(errs, checkID(before, name, text))
		r.path += before + url.PathEscape(text)
	}
	r.path += rest
	r.recordInvalid(errs)
	return r
}

// checkID rejects a path parameter that is missing, or that would lead to another route. before is the part of
// the path in front of the parameter.
func checkID(before, name, id string) error {
	switch name {
	case "id":
		if before == "/v1/contracts/" {
			return signed.CheckContractName("contract", id)
		}
		return checkNodeID(id)
	case "key":
		return signed.CheckKeyID(name, id)
	case "customer":
		return checkCustomer(id)
	case "group":
		return plain.CheckGroup(name, names.Person(id))
	case "pool", "site", "staging", "vendor", "webhook":
		return signed.CheckName(name, id)
	case "account":
		if id == "" || strings.Contains(id, "/") || id[0] == '.' {
			return fmt.Errorf("account: %.80q is not a valid user name", id)
		}
	case "lease", "seq", "serial", "ticket", "token":
		if id == "0" {
			return fmt.Errorf("%s: the value is missing", name)
		}
	case "delivery", "request":
		if id == "0" {
			return fmt.Errorf("%s: the number is missing", name)
		}
	}
	return nil
}

func checkCustomer(name string) error {
	if name == "." || name == ".." {
		return fmt.Errorf("customer: %q is not a valid name", name)
	}
	return plain.CheckLine("customer", name)
}

// read begins a request that changes nothing.
func (rt route) read(options []ReadOption, ids ...any) *request {
	return rt.request(ids).withOptions(options)
}

func (r *request) withOptions(options []ReadOption) *request {
	for _, option := range options {
		option(r.query)
	}
	// Move the secret out of the URL, because proxies log URLs.
	r.handle = r.query.Get("handle")
	r.query.Del("handle")
	// The option FailIfIsolated sets "hurried", which is meant for the client and is not sent.
	r.failIfIsolated = r.query.Has("hurried")
	r.query.Del("hurried")
	return r
}

// list begins a request for one page of a list. A pageSize of 0 means the node's default.
func (rt route) list(pageSize int, options []ReadOption, ids ...any) *request {
	return rt.request(ids).set("limit", pageSize).withOptions(options)
}

// local begins a request about the node itself.
func (rt route) local(ids ...any) *request {
	r := rt.request(ids)
	r.nodeLocal = true
	return r
}

// write begins a request that has a request id and honours WithDryRun.
func (rt route) write(ctx context.Context, ids ...any) *request {
	r := rt.request(ids)
	id, given := ctx.Value(requestIDKey{}).(string)
	if !given {
		id = newRequestID()
	}
	r.id = id
	r.recordInvalid(CheckRequestID(r.id))
	r.revision, _ = ctx.Value(revisionKey{}).(uint64)
	r.mutates = !isDryRun(ctx)
	if !r.mutates {
		r.query.Set("dry_run", "true")
	}
	return r
}

// change begins a request that administers the cluster itself. It has no request id and no dry run.
func (rt route) change(ctx context.Context, ids ...any) *request {
	r := rt.request(ids)
	r.mutates = true
	if isDryRun(ctx) {
		r.recordInvalid(fmt.Errorf("%s %s does not support a dry run", r.method, r.path))
	}
	return r
}

// changeOnce is like change, for a request that must not be retried once it is in doubt.
func (rt route) changeOnce(ctx context.Context) *request {
	r := rt.change(ctx)
	r.noRetryInDoubt = true
	return r
}
