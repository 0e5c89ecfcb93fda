// Command replay applies histories to the state machine, and prints what each entry came to. `make differential`
// builds it in a copy of the latest release.
package main

import (
	"bytes"
	"encoding/json"
	"log"
	"os"

	"google.golang.org/protobuf/proto"

	"github.com/licet/licet/fsm"
)

type history struct {
	Snapshot []byte
	Entries  [][]byte
}

type result struct {
	Outcome []byte
	Digest  string
}

func main() {
	in, out := json.NewDecoder(os.Stdin), json.NewEncoder(os.Stdout)
	for in.More() {
		var h history
		check(in.Decode(&h))
		s, err := fsm.Restore(bytes.NewReader(h.Snapshot))
		check(err)
		results := make([]result, len(h.Entries))
		for i, entry := range h.Entries {
			outcomes, err := s.Apply(s.LastIndex+1, 1, entry)
			check(err)
			results[i].Outcome, err = proto.Marshal(outcomes[0])
			check(err)
			results[i].Digest = s.Digest().String()
		}
		check(out.Encode(results))
	}
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
