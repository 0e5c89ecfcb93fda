package ui

import (
	"slices"

	"github.com/licet/licet/internal/input/accountlist"
)

// ImportOptionLabels are the labels of the fields that control how a file of people is read.
var ImportOptionLabels = map[accountlist.Option]string{
	accountlist.OptionArea: "Area", accountlist.OptionName: "Name column", accountlist.OptionID: "Permanent ID column",
	accountlist.OptionState: "State column", accountlist.OptionSheet: "Sheet",
}

// DescribeImportOption names an option's field in an error message.
func DescribeImportOption(option accountlist.Option) string {
	return "the field “" + ImportOptionLabels[option] + "”"
}

func (f *Form) addImportOption(option accountlist.Option, into *string) *Field {
	return f.AddText(string(option), ImportOptionLabels[option], into)
}

// AddColumnFields adds the fields that override which sheet and columns of a file are read.
func (f *Form) AddColumnFields(options *accountlist.Options) {
	f.BeginCollapsedGroup("Columns, if licet doesn't detect them correctly")
	f.addImportOption(accountlist.OptionName, &options.NameColumn).
		SetHint("The column's heading, or its number (the first column is 1).")
	f.addImportOption(accountlist.OptionID, &options.IDColumn).
		SetHint("The column's heading, or “none”. The ID lets users keep their license when their name changes.")
	f.addImportOption(accountlist.OptionState, &options.StateColumn).SetHint("The column's heading, or “none”. " +
		"You can add the values that mean active, for example: Status=active,on leave")
	f.addImportOption(accountlist.OptionSheet, &options.Sheet).
		SetHint("The sheet's name, if the workbook has several lists.")
}

// AddPeopleUploads adds a file input for each list of people among the fields, and inputs that select the file's
// column and sheet.
func (f *Form) AddPeopleUploads(fields []*Field) {
	lists := slices.DeleteFunc(slices.Clone(fields), func(x *Field) bool { return x.PeopleUpload == nil })
	if len(lists) == 0 {
		return
	}
	f.BeginCollapsedGroup("Add people from a file, such as a directory export or a spreadsheet")
	for _, field := range lists {
		f.Fields = append(f.Fields, field.PeopleUpload)
		f.Upload = true
	}
	// These two fields need no variable, because the code that reads the files takes their values from the request.
	f.addImportOption(accountlist.OptionName, new("")).
		SetHint("Only needed if licet asks for it. Enter the column's heading, or its number (the first column is 1).")
	f.addImportOption(accountlist.OptionSheet, new("")).SetHint("The sheet's name, if the workbook has several lists.")
	f.EndCollapsedGroup()
}
