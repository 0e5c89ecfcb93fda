package apiv1

import (
	"encoding/json"
	"fmt"
	"strconv"
)

// Fact is a number or a string that gives a detail of a problem. The zero value is the number 0.
type Fact struct {
	text   string
	number int64
	isText bool
}

// Number returns a Fact that holds a number.
func Number(n int64) Fact { return Fact{number: n} }

// Text returns a Fact that holds a string.
func Text(s string) Fact { return Fact{text: s, isText: true} }

// Int returns the number, or false if the fact holds a string.
func (f Fact) Int() (int64, bool) { return f.number, !f.isText }

// String returns the string, or the number in decimal.
func (f Fact) String() string {
	if f.isText {
		return f.text
	}
	return strconv.FormatInt(f.number, 10)
}

// MarshalJSON writes a JSON number or string.
func (f Fact) MarshalJSON() ([]byte, error) {
	if f.isText {
		return json.Marshal(f.text)
	}
	return strconv.AppendInt(nil, f.number, 10), nil
}

// UnmarshalJSON reads a JSON integer or string.
func (f *Fact) UnmarshalJSON(data []byte) error {
	if len(data) > 0 && data[0] == '"' {
		f.number = 0
		f.isText = true
		return json.Unmarshal(data, &f.text)
	}
	n, err := strconv.ParseInt(string(data), 10, 64)
	if err != nil {
		return fmt.Errorf("a fact is an integer or a string, not %.40s", data)
	}
	*f = Number(n)
	return nil
}
