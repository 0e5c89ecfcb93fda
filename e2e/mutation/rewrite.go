package main

import (
	"bytes"
	"fmt"
	"go/ast"
	"go/token"
	"go/types"
	"path"
	"strings"

	"golang.org/x/tools/go/packages"
)

// mutation is one wrong version of one place in the code. Its id is its index in the list of all, plus 1.
type mutation struct {
	id int
	// file is relative to the repository's root.
	file         string
	line, column int
	// kind is the operator that made it, and code is what the operator changes.
	kind, code string
}

func (m mutation) name() string { return fmt.Sprintf("%s:%d:%d:%s", m.file, m.line, m.column, m.kind) }

func (m mutation) String() string { return m.name() + "\t" + m.code }

// rewriter puts each mutation of one file behind a switch. It only inserts text and replaces operators, so mutations
// can be nested.
type rewriter struct {
	pkg    *packages.Package
	file   string
	source []byte
	all    []mutation

	before, after map[token.Pos]string
	operators     map[token.Pos][2]string // the old and the new text
	// conditions decide an if, a for or a case.
	conditions map[ast.Node]bool
	// statements stand in a block, where an if can take their place.
	statements map[ast.Node]bool
	// capacities are arguments of make that only save allocations.
	capacities map[ast.Node]bool
}

// rewrite returns the source of a file with all its mutations, which it appends to all.
func rewrite(pkg *packages.Package, file *ast.File, name string, source []byte, all []mutation) ([]byte, []mutation) {
	r := &rewriter{
		pkg: pkg, file: name, source: source, all: all,
		before: map[token.Pos]string{}, after: map[token.Pos]string{}, operators: map[token.Pos][2]string{},
		conditions: map[ast.Node]bool{}, statements: map[ast.Node]bool{}, capacities: map[ast.Node]bool{},
	}
	r.after[file.Name.End()] = `; import _m "github.com/licet/licet/e2e/mutation/mutant"`
	ast.Inspect(file, r.visit)

	var out bytes.Buffer
	for offset := 0; offset < len(source); offset++ {
		pos := file.FileStart + token.Pos(offset)
		out.WriteString(r.after[pos] + r.before[pos])
		if change, ok := r.operators[pos]; ok {
			out.WriteString(change[1])
			offset += len(change[0]) - 1
		} else {
			out.WriteByte(source[offset])
		}
	}
	out.WriteString("\nvar _ = _m.On\n")
	return out.Bytes(), r.all
}

func (r *rewriter) visit(node ast.Node) bool {
	if r.capacities[node] {
		return false
	}
	r.markChildren(node)

	switch n := node.(type) {
	case *ast.GenDecl:
		return n.Tok == token.VAR
	case *ast.ArrayType:
		return false
	case ast.Stmt:
		if r.statements[n] {
			r.mutateStatement(n)
		}
	case ast.Expr:
		if r.pkg.TypesInfo.Types[n].Value != nil {
			r.mutateConstant(n)
			return false
		}
		r.mutateExpression(n)
	}
	return true
}

func (r *rewriter) markChildren(node ast.Node) {
	var block []ast.Stmt
	switch n := node.(type) {
	case *ast.IfStmt:
		r.conditions[n.Cond] = true
	case *ast.ForStmt:
		r.conditions[n.Cond] = true
	case *ast.BlockStmt:
		block = n.List
	case *ast.CaseClause:
		block = n.Body
		for _, x := range n.List {
			r.conditions[x] = r.has(x, types.IsBoolean) && r.pkg.TypesInfo.Types[x].IsValue()
		}
	case *ast.CallExpr:
		if types.ExprString(n.Fun) == "make" {
			if _, isMap := r.pkg.TypesInfo.TypeOf(n).Underlying().(*types.Map); isMap || len(n.Args) == 3 {
				r.capacities[n.Args[len(n.Args)-1]] = true
			}
		}
	}
	for _, s := range block {
		r.statements[s] = true
	}
}

var opposite = map[token.Token]string{
	token.INC: "--", token.DEC: "++", token.ADD_ASSIGN: "-=", token.SUB_ASSIGN: "+=",
}

func (r *rewriter) mutateStatement(s ast.Stmt) {
	reverse := func(pos token.Pos, op token.Token) {
		reversed := r.text(s.Pos(), pos) + opposite[op] + r.text(pos+2, s.End())
		r.wrap(s, fmt.Sprintf("if _m.On(%d) { %s } else { ", r.add("sign", pos, s), reversed), " }")
	}

	drops := false
	switch n := s.(type) {
	case *ast.ExprStmt:
		// Without its panic, a function may lack a return.
		drops = !strings.HasPrefix(types.ExprString(n.X), "panic(")
	case *ast.BranchStmt:
		drops = n.Tok == token.BREAK || n.Tok == token.CONTINUE
	case *ast.IncDecStmt:
		drops = true
		reverse(n.TokPos, n.Tok)
	case *ast.AssignStmt:
		drops = n.Tok != token.DEFINE
		if opposite[n.Tok] != "" && r.has(n.Lhs[0], types.IsInteger) {
			reverse(n.TokPos, n.Tok)
		}
	}
	if drops {
		r.wrap(s, fmt.Sprintf("if !_m.On(%d) { ", r.add("drop", s.Pos(), s)), " }")
	}
}

// mutateConstant turns true and false round, and adds 1 to a number. Named constants stay as they are.
func (r *rewriter) mutateConstant(x ast.Expr) {
	switch text := types.ExprString(x); {
	case text == "true" || text == "false":
		r.wrap(x, "(", fmt.Sprintf(" != _m.On(%d))", r.add("constant", x.Pos(), x)))
	case strings.Trim(text, "-0123456789_") == "" && r.has(x, types.IsInteger):
		typ := types.TypeString(types.Default(r.pkg.TypesInfo.TypeOf(x)), func(p *types.Package) string {
			if p == r.pkg.Types {
				return ""
			}
			return path.Base(p.Path())
		})
		r.wrap(x, fmt.Sprintf("_m.Number[%s](%d, ", typ, r.add("constant", x.Pos(), x)), ")")
	}
}

// ties has the result of a comparison of equal values that moves each operator's boundary.
var ties = map[token.Token]int{token.LSS: -1, token.LEQ: 1, token.GTR: 1, token.GEQ: -1}

func (r *rewriter) mutateExpression(x ast.Expr) {
	op, pos := token.ILLEGAL, x.Pos()
	switch n := x.(type) {
	case *ast.BinaryExpr:
		op, pos = n.Op, n.OpPos
	case *ast.UnaryExpr:
		if n.Op == token.NOT {
			op = n.Op
		}
	}

	if r.conditions[x] || op == token.NOT || op.Precedence() == token.EQL.Precedence() {
		r.wrap(x, "((", fmt.Sprintf(") != _m.On(%d))", r.add("negate", pos, x)))
	}

	replace := func(before, operator, after string) {
		r.wrap(x, before, after)
		r.operators[pos] = [2]string{op.String(), operator}
	}
	switch {
	case op == token.LAND || op == token.LOR:
		// By De Morgan's law, negating both operands and the result gives the other operator.
		not := fmt.Sprintf(") != _m.On(%d)", r.add("and-or", pos, x))
		replace("(((", not+op.String()+"(", not+not+")")
	case ties[op] != 0:
		replace(fmt.Sprintf("(_m.Compare(%d, %d, ", r.add("boundary", pos, x), ties[op]), ",", ")"+op.String()+" 0)")
	case op == token.ADD && r.has(x, types.IsInteger):
		replace(fmt.Sprintf("_m.Add(%d, ", r.add("sign", pos, x)), ",", ")")
	case op == token.SUB && r.has(x, types.IsInteger):
		replace(fmt.Sprintf("_m.Subtract(%d, ", r.add("sign", pos, x)), ",", ")")
	}
}

// add lists a mutation of a node, and returns its id.
func (r *rewriter) add(kind string, pos token.Pos, node ast.Node) int {
	at := r.pkg.Fset.Position(pos)
	code := r.text(node.Pos(), node.End())
	if kind == "constant" {
		code = strings.Split(string(r.source), "\n")[at.Line-1]
	}
	r.all = append(r.all, mutation{
		id: len(r.all) + 1, file: r.file, line: at.Line, column: at.Column,
		kind: kind, code: fmt.Sprintf("%.120s", strings.Join(strings.Fields(code), " ")),
	})
	return len(r.all)
}

// wrap puts text around a node, inside the text of earlier calls.
func (r *rewriter) wrap(node ast.Node, before, after string) {
	r.before[node.Pos()] += before
	r.after[node.End()] = after + r.after[node.End()]
}

func (r *rewriter) text(from, to token.Pos) string {
	file := r.pkg.Fset.File(from)
	return string(r.source[file.Offset(from):file.Offset(to)])
}

func (r *rewriter) has(x ast.Expr, property types.BasicInfo) bool {
	basic, ok := r.pkg.TypesInfo.TypeOf(x).Underlying().(*types.Basic)
	return ok && basic.Info()&property != 0
}
