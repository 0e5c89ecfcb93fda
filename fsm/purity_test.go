package fsm

import (
	"go/ast"
	"go/token"
	"go/types"
	"slices"
	"testing"

	"golang.org/x/tools/go/packages"
)

// forbiddenNames lists the names in allowed packages that would break determinism, such as clocks
// and map iterators.
var forbiddenNames = []string{
	"time.Now", "time.Since", "time.Until", "time.After", "time.AfterFunc", "time.Tick", "time.NewTimer", "time.NewTicker",
	"time.Local", "time.LoadLocation", "maps.All", "maps.Values", "math.Float64bits",
}

// TestPure checks rule D1: the state machine uses no clock, goroutines, floats or map order.
// Randomness and the environment need imports, which imports_test.go in the root forbids.
func TestPure(t *testing.T) {
	t.Parallel()
	pkgs, err := packages.Load(&packages.Config{
		Mode: packages.NeedName | packages.NeedFiles | packages.NeedImports | packages.NeedTypes | packages.NeedSyntax |
			packages.NeedTypesInfo,
	}, "./...")
	if err != nil {
		t.Fatal(err)
	}
	// Package fsmpb is generated.
	pkgs = slices.DeleteFunc(pkgs, func(p *packages.Package) bool { return p.Name == "fsmpb" })
	if !slices.ContainsFunc(pkgs, func(p *packages.Package) bool { return p.Name == "seats" }) {
		t.Fatalf("only %v were loaded", pkgs)
	}
	for _, p := range pkgs {
		if len(p.Errors) > 0 || len(p.Syntax) == 0 {
			t.Fatalf("%s: %d files, %v", p.PkgPath, len(p.Syntax), p.Errors)
		}
		for _, file := range p.Syntax {
			ast.Walk(&purity{t: t, p: p}, file)
		}
	}
}

type purity struct {
	t *testing.T
	p *packages.Package
	// above holds the ancestors of the current node.
	above []ast.Node
}

func (c *purity) fault(pos token.Pos, what string) {
	c.t.Errorf("%s: the code %s, but must be deterministic", c.p.Fset.Position(pos), what)
}

// Visit checks one node and its children.
func (c *purity) Visit(n ast.Node) ast.Visitor {
	switch x := n.(type) {
	case nil:
		return nil
	case *ast.GoStmt:
		c.fault(x.Pos(), "starts a goroutine")
	case *ast.SelectStmt:
		c.fault(x.Pos(), "selects, which is random")
	case *ast.RangeStmt:
		if _, ok := c.p.TypesInfo.TypeOf(x.X).Underlying().(*types.Map); ok {
			c.fault(x.Pos(), "ranges over a map")
		}
	case *ast.SelectorExpr:
		c.selector(x)
	case ast.Expr:
		if b, ok := underlying(c.p.TypesInfo.TypeOf(x)); ok && b.Info()&(types.IsFloat|types.IsComplex) != 0 {
			c.fault(x.Pos(), "uses a float")
		}
	}
	return &purity{t: c.t, p: c.p, above: append(slices.Clip(c.above), n)}
}

func underlying(t types.Type) (*types.Basic, bool) {
	if t == nil {
		return nil, false
	}
	b, ok := t.Underlying().(*types.Basic)
	return b, ok
}

func (c *purity) selector(x *ast.SelectorExpr) {
	object := c.p.TypesInfo.Uses[x.Sel]
	if object == nil || object.Pkg() == nil {
		return
	}
	name := object.Pkg().Name() + "." + object.Name()
	if slices.Contains(forbiddenNames, name) {
		c.fault(x.Pos(), "uses "+name)
	}
	if name == "maps.Keys" && !c.sorted() {
		c.fault(x.Pos(), "uses maps.Keys unsorted")
	}
}

// sorted reports whether the current call is an argument of slices.Sorted.
func (c *purity) sorted() bool {
	if len(c.above) < 2 {
		return false
	}
	call, ok := c.above[len(c.above)-2].(*ast.CallExpr)
	if !ok {
		return false
	}
	fun, ok := call.Fun.(*ast.SelectorExpr)
	return ok && fun.Sel.Name == "Sorted"
}
