// Package notices is the part of the state machine that stores notifications and tracks their delivery by e-mail
// and to webhooks (rule A6). Other packages decide when a notification is due, and the leader does the sending.
// It is not a stable API.
//
// A notification goes through these steps:
//
//  1. A command calls [State.AddNotice], which stores a [Notice].
//  2. A later command calls [State.PostNotice], which creates a [Delivery] for the notification's e-mail address
//     and for each [Webhook] that subscribes to its kind.
//  3. The leader asks [Tables.DueLetters] what to send. A [Letter] is a delivery with its notification and webhook.
//     Each receiver gets one letter at a time, in order, so a failing receiver delays only its own notifications.
//  4. The leader records each [Attempt] with [State.NoteDelivery]. A failed delivery is retried with growing
//     pauses, and is given up after [RetryPeriodMs].
//
// Notifications about a contract go to its contact address, which a [Contact] row can override. The state
// keeps at most [MaxNotices] notifications, and deletes their deliveries with them.
//
// [Tables] holds the rows and answers queries, and [State] applies commands. Start with notice.go, and then read
// delivery.go and contact.go.
package notices
