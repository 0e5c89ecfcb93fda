package web

import (
	"mime"
	"time"

	"github.com/licet/licet/internal/console/ui"
	"github.com/licet/licet/internal/display/sheet"
)

func (req *Request) setDownloadHeaders(name string) {
	req.Writer.Header().Set("Content-Type", "application/octet-stream")
	req.Writer.Header().Set("Content-Disposition",
		mime.FormatMediaType("attachment", map[string]string{"filename": name}))
}

// SendFile responds with a file to download. A page function can return its results directly.
func (req *Request) SendFile(name string, content []byte) (*ui.Page, error) {
	req.setDownloadHeaders(name)
	_, _ = req.Writer.Write(content) // fails only if the browser has disconnected
	return nil, nil
}

// SendSpreadsheet responds with an Excel workbook of the rows.
func (req *Request) SendSpreadsheet(name string, rows [][]string) (*ui.Page, error) {
	content, err := sheet.Workbook(rows)
	if err != nil {
		return nil, err
	}
	return req.SendFile(name+".xlsx", content)
}

// Attachment streams a download. It sets the headers at the first write, so that an earlier error can still be shown
// as a page.
type Attachment struct {
	*Request
	Name        string
	HeadersSent bool
}

func (a *Attachment) Write(p []byte) (int, error) {
	if !a.HeadersSent {
		a.HeadersSent = true
		a.setDownloadHeaders(a.Name)
	}
	a.ExtendDeadline(time.Minute)
	return a.Writer.Write(p)
}
