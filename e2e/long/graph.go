package main

import (
	"go/ast"
	"go/parser"
	"go/token"
	"regexp"
	"slices"
)

// shorteners behave differently under -short. Those of rapid are all ways to get a *rapid.T.
var shorteners = []string{"testing.Short", "rapid.Check", "rapid.MakeCheck", "rapid.MakeFuzz", "rapid.Custom"}

var testName = regexp.MustCompile(`^(Test|Fuzz|Example)`)

// graph says which declarations of a package's test files mention which names. It knows no scopes, and counts a method
// as a part of its type, so it may find a test too many.
type graph struct {
	mentionedBy map[string][]string
	tests       []string
}

func newGraph() *graph { return &graph{mentionedBy: map[string][]string{}} }

// addFile reads the file at path, unless source has its text.
func (g *graph) addFile(path string, source any) error {
	file, err := parser.ParseFile(token.NewFileSet(), path, source, parser.SkipObjectResolution)
	if err != nil {
		return err
	}

	ast.Inspect(file, func(node ast.Node) bool {
		switch node := node.(type) {
		case *ast.FuncDecl:
			g.addFunction(node)
		case *ast.TypeSpec:
			g.add(node.Name.Name, node)
		case *ast.ValueSpec:
			for _, name := range node.Names {
				g.add(name.Name, node)
			}
		default:
			return true
		}
		return false
	})
	return nil
}

func (g *graph) addFunction(function *ast.FuncDecl) {
	if function.Recv != nil {
		for node := range ast.Preorder(function.Recv.List[0].Type) {
			if receiver, ok := node.(*ast.Ident); ok {
				g.add(receiver.Name, function)
				return
			}
		}
	}

	name := function.Name.Name
	g.add(name, function)
	if testName.MatchString(name) && name != "TestMain" {
		g.tests = append(g.tests, name)
	}
}

func (g *graph) add(name string, declaration ast.Node) {
	for node := range ast.Preorder(declaration) {
		switch node := node.(type) {
		case *ast.Ident:
			g.mentionedBy[node.Name] = append(g.mentionedBy[node.Name], name)
		case *ast.SelectorExpr:
			if pkg, ok := node.X.(*ast.Ident); ok {
				qualified := pkg.Name + "." + node.Sel.Name
				g.mentionedBy[qualified] = append(g.mentionedBy[qualified], name)
			}
		}
	}
}

// longTests returns the tests that can reach a shortener. If TestMain or init can, that is the whole package.
func (g *graph) longTests() (tests []string, isWhole bool) {
	reaches := map[string]bool{}
	for queue := slices.Clone(shorteners); len(queue) > 0; queue = queue[1:] {
		if name := queue[0]; !reaches[name] {
			reaches[name] = true
			queue = append(queue, g.mentionedBy[name]...)
		}
	}

	if reaches["TestMain"] || reaches["init"] {
		return g.tests, true
	}
	return slices.DeleteFunc(slices.Clone(g.tests), func(name string) bool { return !reaches[name] }), false
}
