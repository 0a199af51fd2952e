package archtest

import (
	"go/ast"
	"go/token"
	"regexp"
	"slices"
)

// levelName matches the names that the code gives to feature levels, and to the functions that take or return one.
var levelName = regexp.MustCompile(`^level$|Level(If)?$`)

// usesFeatureLevels lists, by path prefix, the code in which a level is a feature level, and not that of a tree.
var usesFeatureLevels = []string{"api/", "cmd/", "kms/", "test/harness/fixture/", "test/releasedata/"}

// checkLevels reports feature levels that are written as a number outside package feature. Level 0 has no constant.
func checkLevels(files []file, report reporter) {
	for _, f := range files {
		if !slices.ContainsFunc(usesFeatureLevels, f.under) {
			continue
		}

		for node := range ast.Preorder(f.syntax) {
			for _, level := range levelsIn(node) {
				number, isLiteral := level.(*ast.BasicLit)
				if isLiteral && number.Kind == token.INT && number.Value != "0" {
					report("%s: has the feature level %s as a number: use a constant of kms/state/feature",
						f.path, number.Value)
				}
			}
		}
	}
}

// levelsIn returns the expressions that a node declares as a level, compares with one, or passes or returns as one.
func levelsIn(node ast.Node) []ast.Expr {
	switch node := node.(type) {
	case *ast.ValueSpec:
		isCommandKind := node.Names[0].Name == "KindSetClusterLevel"
		if namesLevel(node.Names[0]) && !isCommandKind {
			return node.Values
		}
	case *ast.KeyValueExpr:
		if namesLevel(node.Key) {
			return []ast.Expr{node.Value}
		}
	case *ast.BinaryExpr:
		isComparison := node.Op.Precedence() == token.EQL.Precedence()
		if isComparison && namesLevel(node.X) {
			return []ast.Expr{node.Y}
		}
	case *ast.CallExpr:
		if namesLevel(node.Fun) {
			return node.Args
		}
	case *ast.FuncDecl:
		if namesLevel(node.Name) {
			return resultsOf(node)
		}
	}
	return nil
}

func namesLevel(expr ast.Expr) bool {
	if selector, ok := expr.(*ast.SelectorExpr); ok {
		expr = selector.Sel
	}
	name, ok := expr.(*ast.Ident)
	return ok && levelName.MatchString(name.Name)
}

func resultsOf(function *ast.FuncDecl) (results []ast.Expr) {
	for node := range ast.Preorder(function) {
		if statement, ok := node.(*ast.ReturnStmt); ok {
			results = append(results, statement.Results...)
		}
	}
	return results
}
