package accountlist

import (
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/licet/licet/internal/testsupport/manual"
)

var testDay = time.Date(2026, 6, 15, 12, 0, 0, 0, time.UTC)

// told is brief with the notes.
func told(file string, o Options) string {
	o.Area, o.now = "primary", testDay
	list, err := ReadAny([]byte(file), o)
	if err != nil {
		return err.Error()
	}
	return strings.Join(append([]string{brief(list, nil)}, list.Notes...), "; ")
}

// A2, A3: who has left is blocked, and nobody else. The values are between bars.
func TestMarksOfLeavers(t *testing.T) {
	for _, x := range []struct{ titles, stay, left string }{
		{"accountExpires", "|0|9223372036854775807|9.22337E+18|135000000000000000", "133563168000000000|1,33563E+17"},
		{
			"AccountExpirationDate|accountexpirationdate|End of contract|Account Expires|Leaving date|Termination Date|Employment end date|Last working day|Valid until|Austrittsdatum|Date de sortie|" +
				"Fin du contrat|Letzter Arbeitstag|Befristet bis|Kündigung zum|Konto läuft ab|Dernier jour travaillé|Date de fin de validité",
			"|Never|n/a|-|2026-06-15|15.06.2026 00:00:00|6/15/2026 12:00:00 AM|12/31/9999|31/12/99|1/1/1601 1:00:00 AM|1970-01-01|0000-00-00|1/2/2027|46188",
			"2026-06-14|3/31/2024 12:00:00 AM|3/31/2024 12:00:00\u202fAM|31/03/2024|1/2/2024|01.07.2025|12.01.26|2024/03/31 09:00|31-Mar-24|March 31, 2024|20240331|46187|1711843200",
		},
		{"employeeLeaveDateTime", "|2026-06-15T13:00:00Z", "2026-06-15T13:00:00+02:00|2026-06-15 11:00:00Z"},
		{
			"krbPrincipalExpiration|pwdEndTime|loginExpirationTime", "|20260615130000Z|19700101000000Z",
			"20260615110000Z|20240331000000.0Z|202403310000Z",
		},
		{"shadowExpire", "|-1|0|99999|20620", "1|20619"},
		{"pwdAccountLockedTime", "|20260615110000Z", "000001010000Z"},
		{"nsAccountLock|loginDisabled|msDS-UserAccountDisabled|ds-pwp-account-disabled|Account disabled|Left", "|FALSE", "TRUE"},
		{"userAccountControl", "512|528", "514"},
	} {
		for title := range strings.SplitSeq(x.titles, "|") {
			for want, values := range map[string]string{"ann": x.stay, "!ann": x.left} {
				for value := range strings.SplitSeq(values, "|") {
					if got, _, _ := strings.Cut(told("login;"+title+"\nann;"+value, Options{}), ";"); got != want {
						t.Errorf("column %s with %q: got %s, want %s", title, value, got, want)
					}
					if HasLeft(title, value, testDay) != (want == "!ann") {
						t.Errorf("%s %q in a directory is not %s", title, value, want)
					}
				}
			}
		}
	}
}

func TestWhatIsSaidOfLeavers(t *testing.T) {
	const passed = "; people who count as inactive because their end date has passed…"
	for _, x := range []struct{ file, state, want string }{
		{"login,Enabled,End date\na,True,2024-01-31\nb,True,\nc,False,2099-01-01", "", "!a b !c" + passed},
		{"login,End date\na,1/12/2026", "", `line 2: End date: "1/12/2026" may or may not have passed, depending on…`},
		{"login,End date\na,1/12/2026\nb,31/12/2026", "", "a b"},
		{"login,End date\na,1/12/2026\nb,12/31/2026", "", "!a b" + passed},
		{"login,End date\na,1/12/2026\nb,12/31/2026\nc,31/12/2026", "", "line 2: End date…"},
		{"login,End date\na,soon", "", `line 2: End date: "soon" is not in a known date format…`},
		{"login,End date\na,2027", "", `line 2: End date: "2027" is not in a known date format…`},
		{"login,End date\na,24-03-31", "", `line 2: End date: "24-03-31" is not in a known date format…`},
		{"login,Expires\na,Yes", "", `line 2: Expires: "Yes" is not in a known date format…`},
		{"login,End date,Remark\na,,disabled", "", `line 2: Remark: "disabled" suggests that the user is inactive…`},
		{"login,Enabled,End date\na,,2099-01-01", "", "line 2: Enabled: the cell is empty…"},
		{"login,Bis\na,2024-01-31\nb,", "Bis", "!a b" + passed},
		{"login,Password expiry date,krbPasswordExpiration,shadowInactive,LockedOut\na,2024-01-31,20240131000000Z,7,True", "", "a"},

		{"login,IsActive,IsFrozen\na,true,false\nb,true,true", "", `a b; the column "IsFrozen" was ignored…`},
		{
			"login,Enabled,Offboarded\na,True,No\nb,False,Yes\nc,True,Yes", "",
			`a !b c; the column "Offboarded" was ignored, but may mark people who have left: line 4 has "Yes"…`,
		},
		{"login,Kontoablauf,passwordexpirydate\na,2024-01-31,2024-01-31", "", `a; the column "Kontoablauf" was ignored…`},
		{
			"login,Date de désactivation\na,\nb,2024-01-31", "",
			`a b; the column "Date de désactivation" was ignored, but may mark people who have left: line 3 has…`,
		},
		{"login,Ende\na,2024-01-31", "", `a; the column "Ende" was ignored…`},
		{
			"uid,sambaAcctFlags\na,[U ]\nb,[DU ]", "",
			`a b; the column "sambaAcctFlags" was ignored, but may mark people who have left: line 3 has…`,
		},
		{"login,Offboarded\na,No\nb,Yes\nc,", "Offboarded", "a !b c"},
		{"login,Enabled,Mailbox enabled\na,True,True\nb,True,False", "", `a b; the column "Mailbox enabled" was ignored…`},
		{"login,Termination date,Rehire date\na,2020-01-31,2021-01-01", "", `a; the column "Termination date" was ignored…`},
		{"login,Enabled,accountExpires\na,True,133563168000000000", "Enabled", `a; the column "accountExpires" was ignored…`},
		{"login,Enabled,accountExpires\na,True,0", "none", "a"},

		{"username,account_locked,suspended\na,True,False\nb,False,True", "", `a !b; the column "account_locked" was ignored…`},
		{"cn,uid,lockedByIntruder\nAnn,a,TRUE", "", `a; the column "lockedByIntruder" was ignored…`},
		{"login,Enabled,Locked\na,True,True", "", `a; the column "Locked" was ignored…`},
		{"login,Locked\na,Yes\nb,No", "", "!a b; people who are locked count as inactive: 1…"},
		{"login,Locked\na,Yes\nb,No", "Locked", "!a b"},
		{"login,Status\na,Locked\nb,Active", "", "!a b; people who are locked count as inactive: 1…"},
		{"login,Status\na,Locked\nb,Suspended", "", "a !b; people who are locked stay active…"},
		{"login,Status\na,Locked\nb,Suspended", "Status=active", "!a !b"},
		{"username,status,state\na,1,1\nb,2,1\nc,3,1\nd,4,1\ne,1,3", "", "a !b c d !e"},

		{"upn,mail\ng_x#EXT#@t,gus@x\nh_i_y#EXT#@t,", "", "gus@x h_i@y; guests who are listed under the address…"},
		{"name\ng_x#EXT#@t", "", "g_x#EXT#@t; line 2 has a name with #EXT#, which guests don't sign in with…"},
	} {
		if got := told(x.file, Options{StateColumn: x.state}); !matches(got, x.want) {
			t.Errorf("file %q with state column %q: got %s, want %s", x.file, x.state, got, x.want)
		}
	}
}

// A workbook stores a date as a number of days, which one from a Mac counts from 1904.
func TestDatesOfAWorkbook(t *testing.T) {
	for properties, want := range map[string]string{"": "!ann…", `<workbookPr date1904="1"/>`: "ann"} {
		file := packed(t, map[string]string{
			"xl/workbook.xml": "<workbook>" + properties + "</workbook>",
			"xl/styles.xml":   `<styleSheet><cellXfs><xf numFmtId="0"/><xf numFmtId="14"/></cellXfs></styleSheet>`,
			"xl/worksheets/sheet1.xml": "<worksheet><sheetData>" + textRow("login", "Leaving date") +
				`<row><c t="str"><v>ann</v></c><c s="1"><v>45382.5</v></c></row></sheetData></worksheet>`,
		})
		if got := told(string(file), Options{}); !matches(got, want) {
			t.Errorf("workbook with %s: got %s, want %s", properties, got, want)
		}
	}
}

// The manual's table has only columns that licet understands, and all marks that a directory is asked for.
func TestColumnsOfTheManual(t *testing.T) {
	_, rows, _ := strings.Cut(manual.Read(t, "reference/user-lists.md"), "| Column | Comes from |")
	rows, _, _ = strings.Cut(rows, "\n\n")
	for _, mark := range LeaverAttributes {
		if !strings.Contains(rows, mark) {
			t.Errorf("the table lacks %s", mark)
		}
	}
	for _, line := range regexp.MustCompile(`(?m)^\| ([^-|][^|]*) \|`).FindAllStringSubmatch(rows, -1) {
		for title := range strings.SplitSeq(line[1], ", ") {
			c := column{1, title, titleKey(title)}
			_, state := classifyTitle(c)
			class := (&table{header: &header{columns: []column{c}}}).findClassColumn() == c
			if !state && !class && loginRank(c) < 0 && !permanentIDTitles[c.key] && !possibleIDTitles[c.key] &&
				!lockOutTitles[c.key] && c.key != "name" && c.key != "area" {
				t.Errorf("licet does not know %s", title)
			}
		}
	}
}
