// Package accounts is the part of the state machine that manages named-user licenses. Such a license belongs to
// one person until they are blocked or deleted, whether or not they are logged in. It is not a stable API.
//
// A vendor's contract grants a number of named users in each area, which is a category of user such as "primary"
// or "extranet". An [Instance] is one installation of the vendor's application, and has an allocation: its part of
// those numbers. An [Account] is a named user in one area of one instance. The main rules are:
//
//   - An allocation can't grow beyond what the contract has left, but can always be reduced (rules I1, I2).
//   - The named users of a customer's contracts for one application add up. These contracts form a group, whose
//     instances work while its leading contract is in force. An only instance that has all of the group's users
//     follows the sum (rules I8, I9; follow.go). Nobody becomes active beyond it (rule C4; limit.go).
//   - An account is active or blocked, and only an active one takes a license. Nobody can become active in an area
//     whose allocation is used up. Blocking and deleting are always possible (rules A1, A2, A4).
//   - An instance has its accounts managed here, or keeps them itself and only reports counts, never both (rule I5).
//   - An import creates all of its accounts or none. A directory sync never fails for lack of licenses: the surplus
//     accounts are blocked, and later syncs activate them in the order in which they were blocked (rules A2, A3).
//   - An active account may log in while its instance is activated and its contract is in force. An account without
//     recent logins can be blocked as dormant, and its next login reactivates it if a license is free (rules A8, A9).
//   - The first denial in a full area begins an [Episode], which notifies the contact address once (rule A6).
//     A [LicenseRequest] asks the vendor for more licenses (rule A7).
//
// docs/internals/rules.md has the rules in full. Where a released name says "seat", as the error code
// seat_limit_reached does, it means a named-user license. This package doesn't depend on pools or leases.
//
// [Tables] holds the rows and answers queries, and [State] applies commands. Rows are immutable, so a command
// copies a row with store.Edit, changes the copy and stores it. Running [Counts] for each instance and contract
// tell whether a license is free, without a scan of the accounts.
//
// Start with [State.CreateInstance] in instance.go and [State.CreateAccount] in account.go. Then
// read login.go and sync.go. A list that is too long for one command arrives in parts, which staging.go collects.
package accounts
