// Package trail is the part of the state machine that keeps the audit trail. It is not a stable API.
//
// A [Write] is one row of the trail: a command with its outcome (write.go). The state holds only the most recent
// rows, and each node copies them into its audit files. Older rows are compressed in memory (packed.go). The rows serve
// two purposes:
//
//   - They are the record of who did what. A hash chain links each row to the one before it (write.go).
//   - They answer retries. If an actor repeats a request id, the state machine returns the recorded outcome, and
//     doesn't apply the command again (record.go).
//
// The package also erases people's names from the trail (rule R4). A [Forgotten] record holds a [Mark], which is a
// hash, in place of each name (eraser.go). An [Eraser] uses the marks to find the names in the fields that can
// hold them (personal_fields.go). A hosted customer can erase only its own people, so a [Location] says
// to which customer a name belongs (location.go). An erased row keeps its original hash, and so stays in the chain.
//
// [Tables] answers queries, and [State] changes the tables. Start reading at write.go, and go on with
// [State.RecordWrite] in record.go.
package trail
