routes:
  - route: GET /v1/instances/{serial}/accounts
    operationId: listAccounts
    kinds: [read, MayReadInstance, scoped]
    summary: Lists accounts of an instance by name (rule A1).
    parameters: [Serial, Search, DormantDays, WaitingIn, AfterAccount, Limit]
    responses:
      200: {description: A page of accounts., schema: AccountList}
    problems: [instance_not_found, instance_reports, instance_removed]

  - route: POST /v1/instances/{serial}/accounts
    operationId: createAccount
    kinds: [write, MayKeepAccounts, scoped]
    summary: Creates an account (rules A1, A2).
    description: The account is active and takes a seat, unless you create it blocked.
    parameters: [Serial]
    body: {schema: AccountCreation}
    responses:
      200: {description: What a dry run would create., schema: AccountChanged}
      201: {description: The account., schema: AccountChanged, headers: [Location]}
    problems: [area_not_found, instance_not_found, account_exists, contract_ended, contract_not_started, instance_reports, seat_limit_reached,
      instance_removed, customer_limit_reached]
    client: |
      // CreateAccount creates an account. The account is active unless its State says otherwise (rules
      // A1, A2).
      CreateAccount(serial uint64, account apiv1.AccountCreation)

  - route: GET /v1/instances/{serial}/accounts/{account}
    operationId: getAccount
    kinds: [read, MayReadInstance, scoped]
    summary: Returns an account.
    parameters: [Serial, AccountName]
    responses:
      200: {description: The account., schema: Account, headers: [ETag]}
    problems: [account_not_found, instance_not_found, instance_reports, instance_removed]
    client: Account(serial uint64, name string)

  - route: PATCH /v1/instances/{serial}/accounts/{account}
    operationId: changeAccount
    kinds: [replace, MayKeepAccounts, scoped]
    summary: Blocks or unblocks an account, moves it to another area, renames it, or exempts it from being dormant (rules A1, A2, A4, A9).
    description: >-
      Blocking keeps the account and frees its seat. Unblocking an account or moving an active one takes a seat. A renamed account keeps its state
      and seat.
    parameters: [Serial, AccountName]
    body: {schema: AccountChange}
    responses:
      200: {description: The account., schema: AccountChanged}
    problems: [account_not_found, area_not_found, instance_not_found, account_exists, contract_ended, contract_not_started, instance_reports,
      seat_limit_reached, instance_removed]
    client: ChangeAccount(serial uint64, name string, change apiv1.AccountChange)

  - route: DELETE /v1/instances/{serial}/accounts/{account}
    operationId: deleteAccount
    kinds: [write, MayKeepAccounts, scoped]
    summary: Removes an account for good (rule A4).
    parameters: [Serial, AccountName]
    responses:
      200: {description: The account as it was., schema: AccountChanged}
    problems: [account_not_found, instance_not_found, instance_reports, instance_removed]
    client: DeleteAccount(serial uint64, name string)

  - route: POST /v1/instances/{serial}/dormant/block
    operationId: blockDormant
    kinds: [write, MayKeepAccounts, scoped]
    summary: Blocks the accounts that have not logged in for some days (rule A9).
    description: >-
      They are marked `dormant`, and get their seat back at the next login if one is free. The first 1,000 are blocked at once, and the others
      within moments.
    parameters: [Serial]
    body: {schema: Dormancy}
    responses:
      200: {description: The accounts that are blocked., schema: DormantAccounts}
    problems: [instance_not_found, instance_reports, instance_removed]
    client: |
      // BlockDormant blocks the accounts that DormantFor lists. Each gets its seat back at its next login
      // if one is free (rule A9).
      BlockDormant(serial uint64, days uint32)

  - route: PUT /v1/instances/{serial}/dormant/rule
    operationId: setDormancyRule
    kinds: [replace, MayKeepAccounts, scoped]
    summary: Blocks dormant accounts now, and from now on whenever one is due (rule A9).
    description: The instance shows the rule as `dormant_days`. Accounts become due at midnight (UTC), once the instance has told of a login.
    parameters: [Serial]
    body: {schema: Dormancy}
    responses:
      200: {description: The accounts that are blocked now., schema: DormantAccounts}
    problems: [instance_not_found, instance_reports, instance_removed]
    client: |
      // SetDormancyRule blocks dormant accounts as BlockDormant does, and keeps doing so whenever another
      // account is due (rule A9).
      SetDormancyRule(serial uint64, days uint32)

  - route: DELETE /v1/instances/{serial}/dormant/rule
    operationId: removeDormancyRule
    kinds: [replace, MayKeepAccounts, scoped]
    summary: Stops blocking dormant accounts (rule A9).
    description: Those that are blocked stay so until their next login.
    parameters: [Serial]
    responses:
      204: {description: The instance has no such rule.}
    problems: [instance_not_found, instance_reports, instance_removed]
    client: |
      // RemoveDormancyRule undoes SetDormancyRule. Dormant accounts stay blocked until their next login.
      RemoveDormancyRule(serial uint64)

  - route: GET /v1/instances/{serial}/totals
    operationId: getInstanceTotals
    kinds: [read, MayReadInstance, scoped]
    summary: Returns maximum, active and blocked accounts of an instance by area (rule A5).
    parameters: [Serial]
    responses:
      200: {description: The totals., schema: Totals}
    problems: [instance_not_found, instance_removed]
    client: InstanceTotals(serial uint64)

  - route: GET /v1/instances/{serial}/export
    operationId: exportAccounts
    kinds: [read, MayReadInstance, scoped]
    summary: Returns all accounts of an instance as CSV (rule A5).
    description: >-
      RFC 4180 with the columns name, area and account state (Yes is active, No is blocked), sorted by name. The file shows one moment, however long
      it takes. A sync can name its entity tag.
    parameters: [Serial]
    responses:
      200: {description: The accounts., mediaType: text/csv, schema: {type: string}, headers: [ETag]}
    problems: [instance_not_found, instance_reports, instance_removed]

  - route: POST /v1/instances/{serial}/imports
    operationId: importAccounts
    kinds: [write, MayKeepAccounts, scoped]
    summary: Creates the accounts of a CSV file, all or none (rule A2).
    description: >-
      The file is a directory's export as it was saved, or has the columns name, area and account state (Yes or No). docs/directories.md lists
      the formats. A refusal gives the line of each bad row, or names the parameter that settles it. If a file is too long for one request, stage it.
    parameters: [Serial, ListArea, NameColumn, IDColumn, StateColumn]
    body: {mediaType: text/csv, schema: {type: string}}
    responses:
      200: {description: What was created., schema: Imported}
    problems: [instance_not_found, contract_ended, contract_not_started, import_refused, instance_reports, instance_removed, customer_limit_reached]

  - route: POST /v1/instances/{serial}/imports/staged
    operationId: importStaged
    kinds: [write, MayKeepAccounts, scoped]
    summary: Creates the accounts of a staged list, all or none (rule A2).
    parameters: [Serial]
    body: {schema: StagedList}
    responses:
      200: {description: What was created., schema: Imported}
    problems: [instance_not_found, staging_not_found, contract_ended, contract_not_started, import_refused, instance_reports, staging_incomplete,
      staging_mismatch, instance_removed, customer_limit_reached]
    client: |
      // ImportStaged is like ImportAccounts, but imports a list that was uploaded with Stage.
      ImportStaged(serial uint64, list apiv1.StagedList)

  - route: DELETE /v1/instances/{serial}/stagings/{staging}
    operationId: dropStaged
    kinds: [write, MayKeepAccounts, scoped]
    summary: Deletes a staged list that you don't need.
    description: >-
      After a dry run or a refusal, the list is still there, so you can send the request again. If you don't delete it, it takes space from other
      lists for an hour.
    parameters: [Serial, Staging]
    responses:
      204: {description: It is gone.}
    problems: [staging_not_found]

  - route: PUT /v1/instances/{serial}/stagings/{staging}/{part}
    operationId: stageAccounts
    kinds: [write, MayKeepAccounts, scoped]
    summary: Stores one part of a list of accounts that is too long for one request.
    description: If you send a part again, it replaces the former one. The list is deleted once it is used, or an hour after its last part.
    parameters: [Serial, Staging, Part]
    body: {schema: AccountPart}
    responses:
      200: {description: What is staged so far., schema: Staged}
    problems: [instance_not_found, instance_reports, staging_limit_reached, instance_removed]

  - route: POST /v1/instances/{serial}/syncs
    operationId: syncAccounts
    kinds: [replace, MayKeepAccounts, scoped]
    summary: Makes an instance's accounts match a directory's list, all at once (rule A3).
    description: >-
      It does not fail if seats are missing: accounts without a seat are created blocked. Later syncs activate them, first blocked first. Accounts
      that are not listed stay as they are, unless you set `block_missing`.
    parameters: [Serial, BlockMissing, EmptiedAreas]
    body: {schema: SyncList}
    responses:
      200: {description: The result for each account., schema: Synced}
    problems: [area_not_found, instance_not_found, account_twice, contract_ended, contract_not_started, instance_reports, too_many_missing,
      instance_removed, customer_limit_reached]

  - route: POST /v1/instances/{serial}/syncs/staged
    operationId: syncStaged
    kinds: [replace, MayKeepAccounts, scoped]
    summary: Makes an instance's accounts match a staged list, all at once (rule A3).
    parameters: [Serial, BlockMissing, EmptiedAreas]
    body: {schema: StagedList}
    responses:
      200: {description: The result for each account., schema: Synced}
    problems: [area_not_found, instance_not_found, staging_not_found, account_twice, contract_ended, contract_not_started, instance_reports,
      staging_incomplete, staging_mismatch, too_many_missing, instance_removed, customer_limit_reached]

  - route: GET /v1/contracts/{id}/totals
    operationId: getContractTotals
    kinds: [read, MayReadContracts, scoped]
    summary: Returns maximum, active and blocked accounts over all instances of a contract by area (rule A5).
    parameters: [ContractID]
    responses:
      200: {description: The totals., schema: Totals}
    problems: [contract_ambiguous, contract_not_found]
    client: ContractTotals(contract string)

  - route: POST /v1/instances/{serial}/logins
    operationId: logIn
    kinds: [read, MayLogIn, scoped]
    summary: Answers whether somebody may log in (rule A8).
    description: >-
      The answer considers the account, the instance and the contract. A no is an answer with status 200. The first yes of a day notes that day in
      the account. A dormant account gets its seat back if one is free (rule A9).
    parameters: [Serial]
    body: {schema: LoginQuestion}
    responses:
      200: {description: "Yes, or why not.", schema: Login}
    problems: [instance_not_found, instance_reports]
    client: |
      // LogIn asks whether an account may log in, and records the day of the login (rule A8). A denial is
      // returned in the answer, not as an error. Applications should use a Roster instead.
      LogIn(serial uint64, name string)

  - route: GET /v1/instances/{serial}/permit
    operationId: getPermit
    kinds: [read, MayReadPermit, scoped]
    summary: Returns the signed permit with which an application works offline (rule I7).
    description: It holds for `offline_hours`, and never beyond the contract's end. If your token is the license key, the permit is for no accounts.
    parameters: [Serial, ProofVersion]
    responses:
      200: {description: The permit., schema: Permit}
    problems: [instance_not_found, instance_removed]
    client: |
      // Permit returns an instance's permit without verifying it (rule I7). A Roster or Headcount
      // verifies, stores and renews the permit for you.
      Permit(serial uint64)

parameters:
  BlockMissing:
    name: block_missing
    in: query
    description: >-
      In each area that the list names, blocks the active and dormant accounts that are not listed. If they are more than this number, nothing is changed
      (`too_many_missing`). They stay blocked with reason `directory` until a sync lists them again.
    schema: {type: integer, format: uint32, minimum: 1, maximum: 1000000000}
  ListArea:
    name: area
    in: query
    description: The area of all accounts. You need it if the file has no column area and the instance has several areas.
    schema: {type: string, minLength: 1, maxLength: 64}
    example: primary
  NameColumn:
    name: name_column
    in: query
    description: The column with the accounts' names, by its title or its number from 1. Without it, licet chooses.
    schema: {type: string, minLength: 1, maxLength: 1000}
    example: mail
  IDColumn:
    name: id_column
    in: query
    description: The column with permanent ids, or `none`. Without it, licet chooses.
    schema: {type: string, minLength: 1, maxLength: 1000}
    example: Employee ID
  StateColumn:
    name: state_column
    in: query
    description: >-
      The column with the accounts' states, or `none`. As `COLUMN=VALUE,VALUE` it also names the values of active accounts; all others are blocked.
      Without it, licet chooses.
    schema: {type: string, minLength: 1, maxLength: 1000}
    example: Status=active,on leave
  DormantDays:
    name: dormant_days
    in: query
    description: Lists only active accounts that have not logged in for so many whole days (UTC), and have had their seat for as long.
    schema: {type: integer, format: uint32, minimum: 1, maximum: 3650}
  WaitingIn:
    name: waiting_in
    in: query
    description: Lists only the accounts that wait for a seat in this area, the longest waiting first (rule A3). The list has one page, so it takes no `after`.
    schema: Name
  EmptiedAreas:
    name: areas
    in: query
    description: >-
      Further areas, separated by commas, in which the directory has nobody active any more. `block_missing` applies to them too, and the list can
      then be empty.
    schema: {type: string, minLength: 1, maxLength: 4159}
    example: extranet,support
  AccountName:
    name: account
    in: path
    required: true
    description: The account's name, in any spelling (rule N1).
    schema: AccountName
    example: ann@acme.example
  AfterAccount:
    name: after
    in: query
    description: Lists the accounts after this name; use `next` of the previous page.
    schema: AccountName
  Staging:
    name: staging
    in: path
    required: true
    description: Your name for the list.
    schema: Name
    example: nightly-1742
  Part:
    name: part
    in: path
    required: true
    description: The number of the part, from 1.
    schema: {type: integer, format: uint32, minimum: 1, maximum: 1000}
    example: 1

schemas:
  LoginQuestion:
    required: [name]
    properties:
      name: {type: string, minLength: 1, maxLength: 254, description: The name as the person typed it.}
    example: {name: ann@acme.example}

  Login:
    description: Whether somebody may log in (rule A8). Only a yes of `logIn` has `account` and `permit`.
    required: [allowed]
    properties:
      allowed: {type: boolean}
      reason: {type: string, description: "Why not: instance_removed, contract_ended, contract_not_started, not_activated, account_not_found, blocked, waiting_for_seat, not_in_directory or dormant (the next `logIn` takes a free seat)."}
      message: {type: string, description: "Why not, in words for the person."}
      account: {type: string, description: "The account's name as it is stored. The permit is for this name alone."}
      permit: SignedPermit
    example: {allowed: false, reason: waiting_for_seat, message: Your account is waiting for a free seat. Please ask your administrator.}

  SignedPermit:
    description: A permit and what leads to its key. docs/formats.md explains the documents.
    required: [document]
    properties:
      document: {type: string}
      proof: {type: string, description: "Leads from the vendor's key to the document, if the contract is for this cluster (rule C6)."}
      successors: {type: string, description: "Lead from the cluster's earlier keys to its current one, with spaces between them."}

  Permit:
    required: [permit, activate, messages]
    properties:
      permit: SignedPermit
      accounts: {type: array, items: AccountName, description: "The active accounts. The permit has the sum of their names, in this order."}
      activate: {type: boolean, description: The instance has not presented the license key in force yet.}
      messages: {type: array, items: {type: string}, description: What to show the application's administrator.}
    example: {permit: {document: licet-permit-v1.9f86d081884c7d65.e30.c2lnbmF0dXJl}, accounts: [ann], activate: false, messages: ["primary: 29 of 30 left."]}

  AccountName:
    description: >-
      The name of an account, a user name or e-mail address: 1 to 254 bytes of printable UTF-8 without a slash that start with a letter, a digit or
      _. Any spelling finds it (rule N1).
    type: string
    minLength: 1
    maxLength: 254
    pattern: "^[^/]+$"
    x-go-type: string

  AccountState:
    description: Only active accounts count (rule A1).
    type: string
    enum: [active, blocked]

  Account:
    required: [serial, name, area, state, created, changed]
    properties:
      serial: {type: integer, format: uint64, minimum: 1, description: The instance's serial number.}
      name: AccountName
      area: Name
      state: AccountState
      reason: {type: string, enum: [admin, limit, directory], description: "Why it is blocked: by an administrator, because no seat was free, or because a sync did not list it.", x-go-type: string}
      dormant: {type: boolean, description: "With reason `admin`: it did not log in for too long, and is blocked only until its next login (rule A9)."}
      exempt: {type: boolean, description: "It is not blocked as dormant (rule A9)."}
      exempt_until: {type: string, format: date-time, description: "When the exemption ends; absent: never."}
      created: {type: string, format: date-time}
      changed: {type: string, format: date-time, description: "When it was last blocked, unblocked or moved."}
      login: Login
      last_login: {type: string, format: date-time, description: "The start of the day (UTC) of its last login, if there was one. Like `login`, it is absent in answers to changes."}
      revision: Revision
    example: {serial: 1, name: ann@acme.example, area: primary, state: active, created: "2026-09-01T08:01:00Z", changed: "2026-09-01T08:01:00Z"}

  Dormancy:
    required: [days]
    properties:
      days: {type: integer, format: uint32, minimum: 1, maximum: 3650, description: Whole days (UTC) without a login.}
    example: {days: 90}

  DormantAccounts:
    required: [accounts, total]
    properties:
      accounts: {type: array, items: AccountName, description: "The first 1,000, the longest without a login first."}
      total: {type: integer, format: uint64, minimum: 0}
      no_logins: {type: boolean, description: "No account of the instance has a login on record, so all look dormant sooner or later."}
      waits: {type: boolean, description: The rule blocks nobody until the instance has told of a login.}
    example: {accounts: [ann@acme.example], total: 1}

  AccountList:
    required: [accounts]
    properties:
      accounts: {type: array, items: Account}
      next: {type: string, description: The `after` of the next page; absent on the last one.}

  AccountCreation:
    required: [name, area]
    properties:
      name: AccountName
      area: Name
      state: AccountState
    example: {name: ann@acme.example, area: primary}

  AccountChange:
    description: Either a state, an area, a new name or an exemption.
    minProperties: 1
    maxProperties: 3
    properties:
      state: AccountState
      area: Name
      name: AccountName
      exempt: {type: boolean, pointer: true, description: "The account is not blocked as dormant. If it is so now, it gets a free seat. Once the exemption ends, its days without a login count anew (rule A9)."}
      exempt_until: {type: string, format: date-time, minLength: 20, maxLength: 35, description: "When the exemption ends; absent: never."}
      merge:
        description: >-
          If another account has the new name, merges the two. The merged account is active if either was, and has one seat.
        type: boolean
        default: false
    example: {state: blocked}

  AccountChanged:
    required: [account, totals]
    properties:
      account: Account
      totals: AreaTotals
      deleted: {type: boolean, description: The account is gone.}
    example:
      account: {serial: 1, name: ann@acme.example, area: primary, state: active, created: "2026-09-01T08:01:00Z", changed: "2026-09-01T08:01:00Z"}
      totals: {maximum: 15, active: 12, blocked: 1}

  AreaTotals:
    description: The accounts of one area.
    required: [maximum, active, blocked]
    properties:
      maximum: Count
      active: {type: integer, format: uint64, minimum: 0}
      blocked: {type: integer, format: uint64, minimum: 0}

  Totals:
    required: [areas]
    properties:
      areas: {type: object, additionalProperties: AreaTotals, description: By name.}
    example: {areas: {primary: {maximum: 15, active: 12, blocked: 1}}}

  ListedAccount:
    required: [name, area]
    properties:
      name: AccountName
      area: Name
      external_id: {type: string, minLength: 1, maxLength: 254, description: "The directory's permanent id of the person, by which a sync recognises a changed name."}

  StagedAccount:
    required: [name, area]
    properties:
      name: AccountName
      area: Name
      state: AccountState
      line: {type: integer, format: uint32, minimum: 1, maximum: 1000000000, description: "Its line in your file, for error messages.", x-go-type: uint32}
      external_id: {type: string, minLength: 1, maxLength: 254, description: "The directory's permanent id of the person, by which a sync recognises a changed name."}

  SyncList:
    required: [accounts]
    properties:
      accounts: {type: array, maxItems: 50000, items: ListedAccount, description: "At least one, unless `areas` names areas."}
    example: {accounts: [{name: ann@acme.example, area: primary}]}

  AccountPart:
    required: [accounts]
    properties:
      accounts: {type: array, minItems: 1, maxItems: 50000, items: StagedAccount}
    example: {accounts: [{name: ann@acme.example, area: primary}]}

  StagedList:
    required: [staging, parts, sha256]
    properties:
      staging: Name
      parts: {type: integer, format: uint32, minimum: 1, maximum: 1000, x-go-type: uint32}
      sha256:
        description: "SHA-256 in hex over all accounts in order, each as name, TAB, area, TAB, Yes (active) or No, LF."
        type: string
        minLength: 64
        maxLength: 64
        pattern: "^[0-9a-f]{64}$"
        x-go-type: string
    example: {staging: nightly-1742, parts: 3, sha256: "9f86d081884c7d659a2feaa0c55ad015a3bf4f1b2b0b822cd15d6c15b0f00a08"}

  Staged:
    required: [staging, parts, accounts, expires]
    properties:
      staging: Name
      parts: {type: integer, format: uint32, minimum: 1}
      accounts: {type: integer, format: uint32, minimum: 1, description: The number of accounts in all parts.}
      expires: {type: string, format: date-time, description: When the list is deleted unless you send more.}
    example: {staging: nightly-1742, parts: 1, accounts: 5000, expires: "2026-09-01T09:01:00Z"}

  Imported:
    required: [active, blocked]
    properties:
      active: {type: integer, format: uint64, minimum: 0, description: How many were created active.}
      blocked: {type: integer, format: uint64, minimum: 0}
      columns: {type: string, description: "Which columns of the file were used, for people. Absent for a staged list."}
      note: {type: string, description: "What was assumed about the file or left out of it, for people. Mostly absent."}
    example: {active: 12, blocked: 1}

  SyncResult:
    description: >-
      The result of a sync for an account. `still_blocked`: no seat is free; `admin_blocked`: an administrator blocked it; `not_moved`: no seat is
      free in the other area, so the account stays active where it is.
    type: string
    enum: [unchanged, created_active, created_blocked, activated, still_blocked, admin_blocked, moved, not_moved]
    x-go-type: string

  Synced:
    required: [results, active, blocked, missing, missing_total]
    properties:
      results: {type: array, items: SyncResult, description: In the order of the list.}
      active: Quantities
      blocked: Quantities
      missing: {type: array, items: AccountName, description: "Accounts that were blocked because the list lacks them: the first 1,000 by name."}
      missing_total: {type: integer, format: uint64, minimum: 0}
      dormant:
        description: The places in the list, from 0, of accounts that are `admin_blocked` only until their next login (rule A9).
        type: array
        items: {type: integer, format: uint32, minimum: 0}
      renamed:
        description: The places in the list, from 0, of accounts that had another name before. Their results say what else happened.
        type: array
        items: {type: integer, format: uint32, minimum: 0}
    example: {results: [unchanged, created_blocked], active: {primary: 15}, blocked: {primary: 1}, missing: [], missing_total: 0}
