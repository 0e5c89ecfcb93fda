package console

import (
	"slices"
	"strings"

	"github.com/licet/licet/internal/humanize"
	"github.com/licet/licet/internal/input/accountlist"
)

// people takes a list of people in any form that package accountlist reads, pasted or as a file. The form comes back with
// one name on each line, so it need not keep the file.
func (v *visit) people(f *form, name, label string, into *[]string) *field {
	before := map[string]bool{}
	for _, person := range *into {
		before[person] = true
	}
	x := f.add("lines", name, label, strings.Join(*into, "\n"), nil)
	x.source = &field{Kind: "file", Name: name + "_file", Label: "Add a file to “" + label + "”", file: new([]byte)}
	x.set = func(typed string) string {
		// Keep the existing names unchanged, and parse only what was added, which may be a pasted table.
		var people []string
		lines := strings.Split(typed, "\n")
		for i, line := range lines {
			line = strings.TrimSpace(line)
			if before[line] {
				people = append(people, line)
				lines[i] = ""
			}
		}
		pasted, notes, err := accountlist.PeopleFromText(strings.Join(lines, "\n"), v.peopleOptions())
		if err != nil {
			return sentence(err.Error())
		}
		filed, more, err := v.peopleOfFile(x.source)
		if err != nil {
			x.source.Error = humanize.JoinNonEmpty(" ", say(err), "Then choose the file again.")
			return ""
		}
		*into = slices.Concat(people, pasted, filed)
		x.notes = slices.Concat(notes, more)
		x.Value = strings.Join(*into, "\n")
		return ""
	}
	return x
}

func (v *visit) peopleOfFile(x *field) (people, notes []string, err error) {
	file := *x.file
	*x.file = nil
	x.Value = ""
	if len(file) == 0 || x.Error != "" {
		return nil, nil, nil
	}
	// A workbook takes far more memory than its file.
	leave, err := v.alone()
	if err != nil {
		return nil, nil, err
	}
	defer leave()
	if people, notes, err = accountlist.People(file, v.peopleOptions()); err != nil {
		return nil, nil, wrong(x.Name, "%s", sentence(err.Error()))
	}
	return people, append([]string{"the file adds " + humanize.Plural(len(people), "name")}, notes...), nil
}

func (v *visit) peopleOptions() accountlist.Options {
	sent := func(option accountlist.Option) string { return strings.TrimSpace(v.r.PostForm.Get(string(option))) }
	return accountlist.Options{Name: sent(accountlist.OptionName), Sheet: sent(accountlist.OptionSheet), DisplayName: optionField}
}

// peopleFiles adds a file for each list of people among some fields, and what settles its columns.
func (f *form) peopleFiles(fields []*field) {
	lists := slices.DeleteFunc(slices.Clone(fields), func(x *field) bool { return x.source == nil })
	if len(lists) == 0 {
		return
	}
	f.fold("Add people from a file, such as a directory export or a spreadsheet")
	for _, x := range lists {
		f.Fields = append(f.Fields, x.source)
		f.Upload = true
	}
	f.option(accountlist.OptionName, new("")).
		hint("Only needed if licet asks for it. Enter the column's heading, or its number (the first column is 1).")
	f.option(accountlist.OptionSheet, new("")).hint("The sheet's name, if the workbook has several lists.")
	f.unfold()
}
