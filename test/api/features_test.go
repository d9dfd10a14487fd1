package api_test

import (
	"fmt"
	"go/constant"
	"go/types"
	"slices"
	"strings"
	"time"

	"github.com/tenure-go/tenure/internal/suites/ledger"
)

// features lists what a package exports, in the form of the files below api/ of Go itself.
// Names of parameters are left out: nobody's program stands on them.
func features(pkg *types.Package) []string {
	l := lister{pkg: pkg}
	for _, name := range pkg.Scope().Names() {
		obj := pkg.Scope().Lookup(name)
		if !obj.Exported() {
			continue
		}
		switch obj := obj.(type) {
		case *types.Const:
			l.add("const %s = %s", ledger.Words(name, l.constantType(obj.Type())), value(obj))
		case *types.Var:
			l.add("var %s %s", name, l.text(obj.Type()))
		case *types.Func:
			l.add("func %s%s", name, l.signature(obj.Signature()))
		case *types.TypeName:
			l.typeFeatures(obj)
		}
	}
	return l.lines
}

// lister collects the features of a package.
type lister struct {
	pkg   *types.Package
	lines []string
}

func (l *lister) add(format string, args ...any) {
	path := strings.TrimPrefix(l.pkg.Path(), "github.com/tenure-go/")
	l.lines = append(l.lines, path+", "+fmt.Sprintf(format, args...))
}

// constantType is "" for a constant that takes the type which it needs.
func (l *lister) constantType(t types.Type) string {
	if basic, ok := t.(*types.Basic); ok && basic.Info()&types.IsUntyped != 0 {
		return ""
	}
	return l.text(t)
}

// value is what people would write.
func value(c *types.Const) string {
	if c.Type().String() == "time.Duration" {
		if n, exact := constant.Int64Val(c.Val()); exact {
			return time.Duration(n).String()
		}
	}
	if c.Val().Kind() == constant.Float {
		return c.Val().String()
	}
	return c.Val().ExactString() // a string as a whole
}

func (l *lister) typeFeatures(obj *types.TypeName) {
	name := obj.Name()
	if obj.IsAlias() {
		l.add("type %s = %s", name, l.text(types.Unalias(obj.Type())))
		return
	}
	named := obj.Type().(*types.Named)
	name += l.parameters(named.TypeParams())
	opaque := false // a struct without fields of users', which they have by its pointer
	switch u := named.Underlying().(type) {
	case *types.Struct:
		l.add("type %s struct", name)
		all := l.fields(u)
		if opaque = len(all) == 0; !opaque && types.Comparable(named) {
			l.add("type %s struct, comparable", name)
		}
		for _, f := range all {
			l.add("type %s struct, %s", name, f)
		}
	case *types.Interface:
		l.interfaceFeatures(name, u)
		return
	default:
		l.add("type %s %s", name, l.text(u))
	}
	values := types.NewMethodSet(named)
	pointers := types.NewMethodSet(types.NewPointer(named)) // has those of values, too
	for sel := range pointers.Methods() {
		if !sel.Obj().Exported() {
			continue
		}
		receiver := "*" + obj.Name()
		if declared := len(sel.Index()) == 1; values.Lookup(obj.Pkg(), sel.Obj().Name()) != nil && (declared || !opaque) {
			receiver = obj.Name()
		}
		l.add("method (%s) %s%s", receiver, sel.Obj().Name(), l.signature(sel.Type().(*types.Signature)))
	}
}

// fields are those that a user can name, also through embedded structs.
func (l *lister) fields(s *types.Struct) (lines []string) {
	for f := range s.Fields() {
		if f.Exported() {
			kind := ""
			if f.Embedded() {
				kind = "embedded "
			}
			lines = append(lines, fmt.Sprintf("%s %s%s", f.Name(), kind, l.text(f.Type())))
		}
		if !f.Embedded() {
			continue
		}
		t := f.Type()
		if p, ok := t.Underlying().(*types.Pointer); ok {
			t = p.Elem()
		}
		if inner, ok := t.Underlying().(*types.Struct); ok {
			lines = append(lines, l.fields(inner)...)
		}
	}
	return lines
}

// interfaceFeatures has all methods on one line where users can implement the interface,
// so that one more is a change of that line, as it is a break.
func (l *lister) interfaceFeatures(name string, i *types.Interface) {
	var methods []string
	closed := false
	for m := range i.Methods() {
		if !m.Exported() {
			closed = true
			continue
		}
		methods = append(methods, m.Name())
		l.add("type %s interface, %s%s", name, m.Name(), l.signature(m.Signature()))
	}
	slices.Sort(methods)
	switch {
	case closed:
		l.add("type %s interface, with methods that are not exported", name)
	case !i.IsMethodSet():
		l.add("type %s %s", name, l.text(i))
	default:
		l.add("type %s interface { %s }", name, strings.Join(methods, ", "))
	}
}

// from is the name of another package, before what is from there.
func (l *lister) from(pkg *types.Package) string {
	if pkg == l.pkg {
		return ""
	}
	return pkg.Name()
}

func (l *lister) signature(s *types.Signature) string {
	out := l.parameters(s.TypeParams()) + "(" + l.tuple(s.Params(), s.Variadic()) + ")"
	switch s.Results().Len() {
	case 0:
		return out
	case 1:
		return out + " " + l.text(s.Results().At(0).Type())
	}
	return out + " (" + l.tuple(s.Results(), false) + ")"
}

func (l *lister) tuple(t *types.Tuple, variadic bool) string {
	var out []string
	for v := range t.Variables() {
		out = append(out, l.text(v.Type()))
	}
	if last := len(out) - 1; variadic {
		out[last] = "..." + strings.TrimPrefix(out[last], "[]")
	}
	return strings.Join(out, ", ")
}

func (l *lister) parameters(list *types.TypeParamList) string {
	var out []string
	for p := range list.TypeParams() {
		out = append(out, p.Obj().Name()+" "+l.text(p.Constraint()))
	}
	if len(out) == 0 {
		return ""
	}
	return "[" + strings.Join(out, ", ") + "]"
}

// text is a type without the names of parameters, and with what an alias stands for.
func (l *lister) text(t types.Type) string {
	switch t := types.Unalias(t).(type) {
	case *types.Pointer:
		return "*" + l.text(t.Elem())
	case *types.Slice:
		return "[]" + l.text(t.Elem())
	case *types.Array:
		return fmt.Sprintf("[%d]%s", t.Len(), l.text(t.Elem()))
	case *types.Map:
		return "map[" + l.text(t.Key()) + "]" + l.text(t.Elem())
	case *types.Chan:
		return map[types.ChanDir]string{types.SendRecv: "chan ", types.SendOnly: "chan<- ", types.RecvOnly: "<-chan "}[t.Dir()] + l.text(t.Elem())
	case *types.Signature:
		return "func" + l.signature(t)
	case *types.Named:
		var args []string
		for arg := range t.TypeArgs().Types() {
			args = append(args, l.text(arg))
		}
		name := t.Obj().Name()
		if pkg := t.Obj().Pkg(); pkg != nil && pkg != l.pkg {
			name = pkg.Name() + "." + name
		}
		if args != nil {
			name += "[" + strings.Join(args, ", ") + "]"
		}
		return name
	default:
		return strings.ReplaceAll(types.TypeString(t, l.from), "interface{}", "any")
	}
}
