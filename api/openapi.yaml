# Code generated from api/spec by `make generate`. DO NOT EDIT.
openapi: 3.0.3
info:
  title: licet
  version: "1"
  license: {name: Apache-2.0, url: https://www.apache.org/licenses/LICENSE-2.0}
  description: |
    licet is a license server that runs as a cluster. Every node serves this interface, and you can send requests to any of them.
    
    **Errors** are RFC 9457 problems (`application/problem+json`) with a stable `code`. Each operation lists its codes by
    status in `x-problems`. In addition, a path that does not exist answers 404 `route_not_found`, and a method that a path
    does not have answers 405 `method_not_allowed` with `Allow`.
    
    **Limits**: if a client sends too many requests, the node answers 429 `rate_limited` with `Retry-After` in whole seconds. Only
    `getHealth` and `getReadiness` have no limit. The request was not carried out, so send it again with the same
    `Idempotency-Key` after that time, or to another node at once. A bulk counts as many requests as it has items.
    
    **Writes** carry a request id in `Idempotency-Key` (rule E1). A repeat through any node returns the recorded outcome
    with `Licet-Repeated: true`. After `outcome_unknown`, `internal` or a broken connection, you don't know whether a write
    was done. Send it again with the same `Idempotency-Key`. All other problems mean that nothing was changed.
    
    **Requests are strict**: the node refuses unknown, repeated, missing and wrongly typed fields and parameters, and a body
    where none belongs. Numbers are plain decimal integers.
    
    **Directories** use SCIM 2.0 (RFC 7643, RFC 7644) below `/scim/v2`. Errors there have SCIM's format and contain the
    problem, and unknown fields and parameters are ignored.
    
    **Access**: every request except the open ones needs a bearer token (RFC 6750) or a client certificate with a role.
    401 `unauthorized`: the node does not know who asks. 403 `forbidden`: the token or certificate may not do this.
    
    **Time**: a request's deadline is `Licet-Timeout-Ms` or the node's own limit, whichever is less.
    
    **Traces**: a node that sends traces to a collector continues those in `traceparent` and `tracestate` (W3C Trace Context).
servers:
  - {url: /}
security:
  - bearer: []
tags:
  - {name: contracts, description: What a vendor sells to a customer.}
  - {name: customers, description: The customers that a vendor hosts.}
  - {name: instances, description: Installations that use a part of a contract.}
  - {name: activations, description: Activations of instances with their license keys.}
  - {name: accounts, description: Accounts that the cluster keeps for an instance.}
  - {name: directories, description: "Accounts that directories provision by SCIM 2.0 (RFC 7643, RFC 7644)."}
  - {name: notices, description: "Notices, their receivers and their deliveries."}
  - {name: requests, description: "A customer's requests to the vendor."}
  - {name: pools, description: Seats that users share.}
  - {name: checkouts, description: Requests for seats.}
  - {name: leases, description: "Seats in use, one lease for each checkout."}
  - {name: projects, description: Projects with a token of a pool.}
  - {name: queue, description: Tickets that wait for seats.}
  - {name: tokens, description: API tokens and their roles.}
  - {name: settings, description: Replicated settings.}
  - {name: keys, description: Public keys.}
  - {name: people, description: "The search, and what happened to a person."}
  - {name: audit, description: "All writes, and how they were decided."}
  - {name: cluster, description: The cluster as a whole.}
  - {name: node, description: The node that you ask.}
paths:
  /v1/instances/{serial}/accounts:
    get:
      operationId: listAccounts
      tags: [accounts]
      summary: Lists accounts of an instance by name (rule A1).
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "404": [instance_not_found]
        "409": [instance_reports]
        "410": [instance_removed]
        "500": [internal]
        "503": [no_leader, not_initialised, not_ready, overloaded, shutting_down]
        "504": [index_timeout, timeout]
      parameters:
        - {$ref: "#/components/parameters/Serial"}
        - {$ref: "#/components/parameters/Search"}
        - {$ref: "#/components/parameters/DormantDays"}
        - {$ref: "#/components/parameters/WaitingIn"}
        - {$ref: "#/components/parameters/AfterAccount"}
        - {$ref: "#/components/parameters/Limit"}
        - {$ref: "#/components/parameters/Consistency"}
        - {$ref: "#/components/parameters/MinIndex"}
        - {$ref: "#/components/parameters/Timeout"}
      responses:
        "200":
          description: A page of accounts.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Age-Ms: {$ref: "#/components/headers/Licet-Age-Ms"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/AccountList"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/Conflict"}
        "410": {$ref: "#/components/responses/Gone"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
    post:
      operationId: createAccount
      tags: [accounts]
      summary: Creates an account (rules A1, A2).
      description: The account is active and takes a seat, unless you create it blocked.
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "404": [area_not_found, instance_not_found]
        "409": [account_exists, contract_ended, contract_not_started, customer_limit_reached, instance_reports, seat_limit_reached]
        "410": [instance_removed]
        "413": [body_too_large]
        "415": [unsupported_media_type]
        "422": [idempotency_mismatch, invalid]
        "500": [internal]
        "503": [clock_skew, no_leader, not_initialised, not_ready, overloaded, shutting_down, superseded]
        "504": [outcome_unknown, timeout]
      parameters:
        - {$ref: "#/components/parameters/Serial"}
        - {$ref: "#/components/parameters/DryRun"}
        - {$ref: "#/components/parameters/IdempotencyKey"}
        - {$ref: "#/components/parameters/Timeout"}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/AccountCreation"}
      responses:
        "200":
          description: What a dry run would create.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
            Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
            Idempotency-Key: {$ref: "#/components/headers/Idempotency-Key"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/AccountChanged"}
        "201":
          description: The account.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
            Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
            Idempotency-Key: {$ref: "#/components/headers/Idempotency-Key"}
            Location: {$ref: "#/components/headers/Location"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/AccountChanged"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/Conflict"}
        "410": {$ref: "#/components/responses/Gone"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "415": {$ref: "#/components/responses/MediaType"}
        "422": {$ref: "#/components/responses/Unprocessable"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
  /v1/instances/{serial}/accounts/{account}:
    get:
      operationId: getAccount
      tags: [accounts]
      summary: Returns an account.
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "404": [account_not_found, instance_not_found]
        "409": [instance_reports]
        "410": [instance_removed]
        "500": [internal]
        "503": [no_leader, not_initialised, not_ready, overloaded, shutting_down]
        "504": [index_timeout, timeout]
      parameters:
        - {$ref: "#/components/parameters/Serial"}
        - {$ref: "#/components/parameters/AccountName"}
        - {$ref: "#/components/parameters/Consistency"}
        - {$ref: "#/components/parameters/MinIndex"}
        - {$ref: "#/components/parameters/Timeout"}
      responses:
        "200":
          description: The account.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Age-Ms: {$ref: "#/components/headers/Licet-Age-Ms"}
            ETag: {$ref: "#/components/headers/ETag"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Account"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/Conflict"}
        "410": {$ref: "#/components/responses/Gone"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
    patch:
      operationId: changeAccount
      tags: [accounts]
      summary: Blocks or unblocks an account, moves it to another area, renames it, or exempts it from being dormant (rules A1, A2, A4, A9).
      description: Blocking keeps the account and frees its seat. Unblocking an account or moving an active one takes a seat. A renamed account keeps its state and seat.
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "404": [account_not_found, area_not_found, instance_not_found]
        "409": [account_exists, contract_ended, contract_not_started, instance_reports, seat_limit_reached]
        "410": [instance_removed]
        "412": [changed_meanwhile]
        "413": [body_too_large]
        "415": [unsupported_media_type]
        "422": [idempotency_mismatch, invalid]
        "500": [internal]
        "503": [clock_skew, no_leader, not_initialised, not_ready, overloaded, shutting_down, superseded]
        "504": [outcome_unknown, timeout]
      parameters:
        - {$ref: "#/components/parameters/Serial"}
        - {$ref: "#/components/parameters/AccountName"}
        - {$ref: "#/components/parameters/IfMatch"}
        - {$ref: "#/components/parameters/DryRun"}
        - {$ref: "#/components/parameters/IdempotencyKey"}
        - {$ref: "#/components/parameters/Timeout"}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/AccountChange"}
      responses:
        "200":
          description: The account.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
            Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
            Idempotency-Key: {$ref: "#/components/headers/Idempotency-Key"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/AccountChanged"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/Conflict"}
        "410": {$ref: "#/components/responses/Gone"}
        "412": {$ref: "#/components/responses/PreconditionFailed"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "415": {$ref: "#/components/responses/MediaType"}
        "422": {$ref: "#/components/responses/Unprocessable"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
    delete:
      operationId: deleteAccount
      tags: [accounts]
      summary: Removes an account for good (rule A4).
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "404": [account_not_found, instance_not_found]
        "409": [instance_reports]
        "410": [instance_removed]
        "422": [idempotency_mismatch, invalid]
        "500": [internal]
        "503": [clock_skew, no_leader, not_initialised, not_ready, overloaded, shutting_down, superseded]
        "504": [outcome_unknown, timeout]
      parameters:
        - {$ref: "#/components/parameters/Serial"}
        - {$ref: "#/components/parameters/AccountName"}
        - {$ref: "#/components/parameters/DryRun"}
        - {$ref: "#/components/parameters/IdempotencyKey"}
        - {$ref: "#/components/parameters/Timeout"}
      responses:
        "200":
          description: The account as it was.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
            Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
            Idempotency-Key: {$ref: "#/components/headers/Idempotency-Key"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/AccountChanged"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/Conflict"}
        "410": {$ref: "#/components/responses/Gone"}
        "422": {$ref: "#/components/responses/Unprocessable"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
  /v1/instances/{serial}/dormant/block:
    post:
      operationId: blockDormant
      tags: [accounts]
      summary: Blocks the accounts that have not logged in for some days (rule A9).
      description: They are marked `dormant`, and get their seat back at the next login if one is free. The first 1,000 are blocked at once, and the others within moments.
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "404": [instance_not_found]
        "409": [instance_reports]
        "410": [instance_removed]
        "413": [body_too_large]
        "415": [unsupported_media_type]
        "422": [idempotency_mismatch, invalid]
        "500": [internal]
        "503": [clock_skew, no_leader, not_initialised, not_ready, overloaded, shutting_down, superseded]
        "504": [outcome_unknown, timeout]
      parameters:
        - {$ref: "#/components/parameters/Serial"}
        - {$ref: "#/components/parameters/DryRun"}
        - {$ref: "#/components/parameters/IdempotencyKey"}
        - {$ref: "#/components/parameters/Timeout"}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/Dormancy"}
      responses:
        "200":
          description: The accounts that are blocked.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
            Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
            Idempotency-Key: {$ref: "#/components/headers/Idempotency-Key"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/DormantAccounts"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/Conflict"}
        "410": {$ref: "#/components/responses/Gone"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "415": {$ref: "#/components/responses/MediaType"}
        "422": {$ref: "#/components/responses/Unprocessable"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
  /v1/instances/{serial}/dormant/rule:
    put:
      operationId: setDormancyRule
      tags: [accounts]
      summary: Blocks dormant accounts now, and from now on whenever one is due (rule A9).
      description: The instance shows the rule as `dormant_days`. Accounts become due at midnight (UTC), once the instance has told of a login.
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "404": [instance_not_found]
        "409": [instance_reports]
        "410": [instance_removed]
        "412": [changed_meanwhile]
        "413": [body_too_large]
        "415": [unsupported_media_type]
        "422": [idempotency_mismatch, invalid]
        "500": [internal]
        "503": [clock_skew, no_leader, not_initialised, not_ready, overloaded, shutting_down, superseded]
        "504": [outcome_unknown, timeout]
      parameters:
        - {$ref: "#/components/parameters/Serial"}
        - {$ref: "#/components/parameters/IfMatch"}
        - {$ref: "#/components/parameters/DryRun"}
        - {$ref: "#/components/parameters/IdempotencyKey"}
        - {$ref: "#/components/parameters/Timeout"}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/Dormancy"}
      responses:
        "200":
          description: The accounts that are blocked now.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
            Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
            Idempotency-Key: {$ref: "#/components/headers/Idempotency-Key"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/DormantAccounts"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/Conflict"}
        "410": {$ref: "#/components/responses/Gone"}
        "412": {$ref: "#/components/responses/PreconditionFailed"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "415": {$ref: "#/components/responses/MediaType"}
        "422": {$ref: "#/components/responses/Unprocessable"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
    delete:
      operationId: removeDormancyRule
      tags: [accounts]
      summary: Stops blocking dormant accounts (rule A9).
      description: Those that are blocked stay so until their next login.
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "404": [instance_not_found]
        "409": [instance_reports]
        "410": [instance_removed]
        "412": [changed_meanwhile]
        "422": [idempotency_mismatch, invalid]
        "500": [internal]
        "503": [clock_skew, no_leader, not_initialised, not_ready, overloaded, shutting_down, superseded]
        "504": [outcome_unknown, timeout]
      parameters:
        - {$ref: "#/components/parameters/Serial"}
        - {$ref: "#/components/parameters/IfMatch"}
        - {$ref: "#/components/parameters/DryRun"}
        - {$ref: "#/components/parameters/IdempotencyKey"}
        - {$ref: "#/components/parameters/Timeout"}
      responses:
        "204":
          description: The instance has no such rule.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
            Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
            Idempotency-Key: {$ref: "#/components/headers/Idempotency-Key"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/Conflict"}
        "410": {$ref: "#/components/responses/Gone"}
        "412": {$ref: "#/components/responses/PreconditionFailed"}
        "422": {$ref: "#/components/responses/Unprocessable"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
  /v1/instances/{serial}/totals:
    get:
      operationId: getInstanceTotals
      tags: [accounts]
      summary: Returns maximum, active and blocked accounts of an instance by area (rule A5).
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "404": [instance_not_found]
        "410": [instance_removed]
        "500": [internal]
        "503": [no_leader, not_initialised, not_ready, overloaded, shutting_down]
        "504": [index_timeout, timeout]
      parameters:
        - {$ref: "#/components/parameters/Serial"}
        - {$ref: "#/components/parameters/Consistency"}
        - {$ref: "#/components/parameters/MinIndex"}
        - {$ref: "#/components/parameters/Timeout"}
      responses:
        "200":
          description: The totals.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Age-Ms: {$ref: "#/components/headers/Licet-Age-Ms"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Totals"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "410": {$ref: "#/components/responses/Gone"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
  /v1/instances/{serial}/export:
    get:
      operationId: exportAccounts
      tags: [accounts]
      summary: Returns all accounts of an instance as CSV (rule A5).
      description: RFC 4180 with the columns name, area and account state (Yes is active, No is blocked), sorted by name. The file shows one moment, however long it takes. A sync can name its entity tag.
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "404": [instance_not_found]
        "409": [instance_reports]
        "410": [instance_removed]
        "500": [internal]
        "503": [no_leader, not_initialised, not_ready, overloaded, shutting_down]
        "504": [index_timeout, timeout]
      parameters:
        - {$ref: "#/components/parameters/Serial"}
        - {$ref: "#/components/parameters/Consistency"}
        - {$ref: "#/components/parameters/MinIndex"}
        - {$ref: "#/components/parameters/Timeout"}
      responses:
        "200":
          description: The accounts.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Age-Ms: {$ref: "#/components/headers/Licet-Age-Ms"}
            ETag: {$ref: "#/components/headers/ETag"}
          content:
            text/csv:
              schema: {type: string}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/Conflict"}
        "410": {$ref: "#/components/responses/Gone"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
  /v1/instances/{serial}/imports:
    post:
      operationId: importAccounts
      tags: [accounts]
      summary: Creates the accounts of a CSV file, all or none (rule A2).
      description: The file is a directory's export as it was saved, or has the columns name, area and account state (Yes or No). docs/directories.md lists the formats. A refusal gives the line of each bad row, or names the parameter that settles it. If a file is too long for one request, stage it.
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "404": [instance_not_found]
        "409": [contract_ended, contract_not_started, customer_limit_reached, import_refused, instance_reports]
        "410": [instance_removed]
        "413": [body_too_large]
        "415": [unsupported_media_type]
        "422": [idempotency_mismatch, invalid]
        "500": [internal]
        "503": [clock_skew, no_leader, not_initialised, not_ready, overloaded, shutting_down, superseded]
        "504": [outcome_unknown, timeout]
      parameters:
        - {$ref: "#/components/parameters/Serial"}
        - {$ref: "#/components/parameters/ListArea"}
        - {$ref: "#/components/parameters/NameColumn"}
        - {$ref: "#/components/parameters/IDColumn"}
        - {$ref: "#/components/parameters/StateColumn"}
        - {$ref: "#/components/parameters/DryRun"}
        - {$ref: "#/components/parameters/IdempotencyKey"}
        - {$ref: "#/components/parameters/Timeout"}
      requestBody:
        required: true
        content:
          text/csv:
            schema: {type: string}
      responses:
        "200":
          description: What was created.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
            Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
            Idempotency-Key: {$ref: "#/components/headers/Idempotency-Key"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Imported"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/Conflict"}
        "410": {$ref: "#/components/responses/Gone"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "415": {$ref: "#/components/responses/MediaType"}
        "422": {$ref: "#/components/responses/Unprocessable"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
  /v1/instances/{serial}/imports/staged:
    post:
      operationId: importStaged
      tags: [accounts]
      summary: Creates the accounts of a staged list, all or none (rule A2).
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "404": [instance_not_found, staging_not_found]
        "409": [contract_ended, contract_not_started, customer_limit_reached, import_refused, instance_reports, staging_incomplete, staging_mismatch]
        "410": [instance_removed]
        "413": [body_too_large]
        "415": [unsupported_media_type]
        "422": [idempotency_mismatch, invalid]
        "500": [internal]
        "503": [clock_skew, no_leader, not_initialised, not_ready, overloaded, shutting_down, superseded]
        "504": [outcome_unknown, timeout]
      parameters:
        - {$ref: "#/components/parameters/Serial"}
        - {$ref: "#/components/parameters/DryRun"}
        - {$ref: "#/components/parameters/IdempotencyKey"}
        - {$ref: "#/components/parameters/Timeout"}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/StagedList"}
      responses:
        "200":
          description: What was created.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
            Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
            Idempotency-Key: {$ref: "#/components/headers/Idempotency-Key"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Imported"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/Conflict"}
        "410": {$ref: "#/components/responses/Gone"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "415": {$ref: "#/components/responses/MediaType"}
        "422": {$ref: "#/components/responses/Unprocessable"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
  /v1/instances/{serial}/stagings/{staging}:
    delete:
      operationId: dropStaged
      tags: [accounts]
      summary: Deletes a staged list that you don't need.
      description: After a dry run or a refusal, the list is still there, so you can send the request again. If you don't delete it, it takes space from other lists for an hour.
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "404": [staging_not_found]
        "422": [idempotency_mismatch, invalid]
        "500": [internal]
        "503": [clock_skew, no_leader, not_initialised, not_ready, overloaded, shutting_down, superseded]
        "504": [outcome_unknown, timeout]
      parameters:
        - {$ref: "#/components/parameters/Serial"}
        - {$ref: "#/components/parameters/Staging"}
        - {$ref: "#/components/parameters/DryRun"}
        - {$ref: "#/components/parameters/IdempotencyKey"}
        - {$ref: "#/components/parameters/Timeout"}
      responses:
        "204":
          description: It is gone.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
            Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
            Idempotency-Key: {$ref: "#/components/headers/Idempotency-Key"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "422": {$ref: "#/components/responses/Unprocessable"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
  /v1/instances/{serial}/stagings/{staging}/{part}:
    put:
      operationId: stageAccounts
      tags: [accounts]
      summary: Stores one part of a list of accounts that is too long for one request.
      description: If you send a part again, it replaces the former one. The list is deleted once it is used, or an hour after its last part.
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "404": [instance_not_found]
        "409": [instance_reports, staging_limit_reached]
        "410": [instance_removed]
        "413": [body_too_large]
        "415": [unsupported_media_type]
        "422": [idempotency_mismatch, invalid]
        "500": [internal]
        "503": [clock_skew, no_leader, not_initialised, not_ready, overloaded, shutting_down, superseded]
        "504": [outcome_unknown, timeout]
      parameters:
        - {$ref: "#/components/parameters/Serial"}
        - {$ref: "#/components/parameters/Staging"}
        - {$ref: "#/components/parameters/Part"}
        - {$ref: "#/components/parameters/DryRun"}
        - {$ref: "#/components/parameters/IdempotencyKey"}
        - {$ref: "#/components/parameters/Timeout"}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/AccountPart"}
      responses:
        "200":
          description: What is staged so far.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
            Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
            Idempotency-Key: {$ref: "#/components/headers/Idempotency-Key"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Staged"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/Conflict"}
        "410": {$ref: "#/components/responses/Gone"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "415": {$ref: "#/components/responses/MediaType"}
        "422": {$ref: "#/components/responses/Unprocessable"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
  /v1/instances/{serial}/syncs:
    post:
      operationId: syncAccounts
      tags: [accounts]
      summary: Makes an instance's accounts match a directory's list, all at once (rule A3).
      description: "It does not fail if seats are missing: accounts without a seat are created blocked. Later syncs activate them, first blocked first. Accounts that are not listed stay as they are, unless you set `block_missing`."
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "404": [area_not_found, instance_not_found]
        "409": [account_twice, contract_ended, contract_not_started, customer_limit_reached, instance_reports, too_many_missing]
        "410": [instance_removed]
        "412": [changed_meanwhile]
        "413": [body_too_large]
        "415": [unsupported_media_type]
        "422": [idempotency_mismatch, invalid]
        "500": [internal]
        "503": [clock_skew, no_leader, not_initialised, not_ready, overloaded, shutting_down, superseded]
        "504": [outcome_unknown, timeout]
      parameters:
        - {$ref: "#/components/parameters/Serial"}
        - {$ref: "#/components/parameters/BlockMissing"}
        - {$ref: "#/components/parameters/EmptiedAreas"}
        - {$ref: "#/components/parameters/IfMatch"}
        - {$ref: "#/components/parameters/DryRun"}
        - {$ref: "#/components/parameters/IdempotencyKey"}
        - {$ref: "#/components/parameters/Timeout"}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/SyncList"}
      responses:
        "200":
          description: The result for each account.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
            Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
            Idempotency-Key: {$ref: "#/components/headers/Idempotency-Key"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Synced"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/Conflict"}
        "410": {$ref: "#/components/responses/Gone"}
        "412": {$ref: "#/components/responses/PreconditionFailed"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "415": {$ref: "#/components/responses/MediaType"}
        "422": {$ref: "#/components/responses/Unprocessable"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
  /v1/instances/{serial}/syncs/staged:
    post:
      operationId: syncStaged
      tags: [accounts]
      summary: Makes an instance's accounts match a staged list, all at once (rule A3).
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "404": [area_not_found, instance_not_found, staging_not_found]
        "409": [account_twice, contract_ended, contract_not_started, customer_limit_reached, instance_reports, staging_incomplete, staging_mismatch, too_many_missing]
        "410": [instance_removed]
        "412": [changed_meanwhile]
        "413": [body_too_large]
        "415": [unsupported_media_type]
        "422": [idempotency_mismatch, invalid]
        "500": [internal]
        "503": [clock_skew, no_leader, not_initialised, not_ready, overloaded, shutting_down, superseded]
        "504": [outcome_unknown, timeout]
      parameters:
        - {$ref: "#/components/parameters/Serial"}
        - {$ref: "#/components/parameters/BlockMissing"}
        - {$ref: "#/components/parameters/EmptiedAreas"}
        - {$ref: "#/components/parameters/IfMatch"}
        - {$ref: "#/components/parameters/DryRun"}
        - {$ref: "#/components/parameters/IdempotencyKey"}
        - {$ref: "#/components/parameters/Timeout"}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/StagedList"}
      responses:
        "200":
          description: The result for each account.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
            Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
            Idempotency-Key: {$ref: "#/components/headers/Idempotency-Key"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Synced"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/Conflict"}
        "410": {$ref: "#/components/responses/Gone"}
        "412": {$ref: "#/components/responses/PreconditionFailed"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "415": {$ref: "#/components/responses/MediaType"}
        "422": {$ref: "#/components/responses/Unprocessable"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
  /v1/contracts/{id}/totals:
    get:
      operationId: getContractTotals
      tags: [accounts]
      summary: Returns maximum, active and blocked accounts over all instances of a contract by area (rule A5).
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "404": [contract_not_found]
        "409": [contract_ambiguous]
        "500": [internal]
        "503": [no_leader, not_initialised, not_ready, overloaded, shutting_down]
        "504": [index_timeout, timeout]
      parameters:
        - {$ref: "#/components/parameters/ContractID"}
        - {$ref: "#/components/parameters/Consistency"}
        - {$ref: "#/components/parameters/MinIndex"}
        - {$ref: "#/components/parameters/Timeout"}
      responses:
        "200":
          description: The totals.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Age-Ms: {$ref: "#/components/headers/Licet-Age-Ms"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Totals"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/Conflict"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
  /v1/instances/{serial}/logins:
    post:
      operationId: logIn
      tags: [accounts]
      summary: Answers whether somebody may log in (rule A8).
      description: The answer considers the account, the instance and the contract. A no is an answer with status 200. The first yes of a day notes that day in the account. A dormant account gets its seat back if one is free (rule A9).
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "404": [instance_not_found]
        "409": [instance_reports]
        "413": [body_too_large]
        "415": [unsupported_media_type]
        "500": [internal]
        "503": [no_leader, not_initialised, not_ready, overloaded, shutting_down]
        "504": [index_timeout, timeout]
      parameters:
        - {$ref: "#/components/parameters/Serial"}
        - {$ref: "#/components/parameters/Consistency"}
        - {$ref: "#/components/parameters/MinIndex"}
        - {$ref: "#/components/parameters/Timeout"}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/LoginQuestion"}
      responses:
        "200":
          description: Yes, or why not.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Age-Ms: {$ref: "#/components/headers/Licet-Age-Ms"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Login"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/Conflict"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "415": {$ref: "#/components/responses/MediaType"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
  /v1/instances/{serial}/permit:
    get:
      operationId: getPermit
      tags: [accounts]
      summary: Returns the signed permit with which an application works offline (rule I7).
      description: It holds for `offline_hours`, and never beyond the contract's end. If your token is the license key, the permit is for no accounts.
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "404": [instance_not_found]
        "410": [instance_removed]
        "500": [internal]
        "503": [no_leader, not_initialised, not_ready, overloaded, shutting_down]
        "504": [index_timeout, timeout]
      parameters:
        - {$ref: "#/components/parameters/Serial"}
        - {$ref: "#/components/parameters/ProofVersion"}
        - {$ref: "#/components/parameters/Consistency"}
        - {$ref: "#/components/parameters/MinIndex"}
        - {$ref: "#/components/parameters/Timeout"}
      responses:
        "200":
          description: The permit.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Age-Ms: {$ref: "#/components/headers/Licet-Age-Ms"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Permit"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "410": {$ref: "#/components/responses/Gone"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
  /v1/activations:
    post:
      operationId: activate
      tags: [activations]
      summary: Activates an instance with its license key (rules I4, I5, I6).
      description: An instance that keeps its own accounts reports its active counts in `active`. Areas that you leave out keep their last count. The answer says how many accounts must go in each area. Counts above the allocation are recorded; `area_over_allocation` comes only from a cluster that was upgraded less than a day ago. You can use the license key itself as your bearer token.
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "404": [instance_not_found]
        "409": [area_over_allocation, contract_ended, contract_not_started, instance_keeps_accounts, key_stale]
        "410": [instance_removed]
        "413": [body_too_large]
        "415": [unsupported_media_type]
        "422": [idempotency_mismatch, invalid, key_invalid]
        "500": [internal]
        "503": [clock_skew, no_leader, not_initialised, not_ready, overloaded, shutting_down, superseded]
        "504": [outcome_unknown, timeout]
      parameters:
        - {$ref: "#/components/parameters/DryRun"}
        - {$ref: "#/components/parameters/IdempotencyKey"}
        - {$ref: "#/components/parameters/Timeout"}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/Activation"}
      responses:
        "200":
          description: The instance.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
            Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
            Idempotency-Key: {$ref: "#/components/headers/Idempotency-Key"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Instance"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/Conflict"}
        "410": {$ref: "#/components/responses/Gone"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "415": {$ref: "#/components/responses/MediaType"}
        "422": {$ref: "#/components/responses/Unprocessable"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
  /v1/instances/{serial}/additions:
    post:
      operationId: addReported
      tags: [activations]
      summary: Asks whether an instance that keeps its own accounts may add one (rule I6).
      description: A yes counts the account at once. Create it within a minute, then report your counts. Until then, a lower report does not free the seat.
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "404": [area_not_found, instance_not_found]
        "409": [contract_ended, contract_not_started, report_missing, seat_limit_reached]
        "410": [instance_removed]
        "413": [body_too_large]
        "415": [unsupported_media_type]
        "422": [idempotency_mismatch, invalid]
        "500": [internal]
        "503": [clock_skew, no_leader, not_initialised, not_ready, overloaded, shutting_down, superseded]
        "504": [outcome_unknown, timeout]
      parameters:
        - {$ref: "#/components/parameters/Serial"}
        - {$ref: "#/components/parameters/DryRun"}
        - {$ref: "#/components/parameters/IdempotencyKey"}
        - {$ref: "#/components/parameters/Timeout"}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/Addition"}
      responses:
        "200":
          description: Yes. The instance, with the account counted.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
            Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
            Idempotency-Key: {$ref: "#/components/headers/Idempotency-Key"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Instance"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/Conflict"}
        "410": {$ref: "#/components/responses/Gone"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "415": {$ref: "#/components/responses/MediaType"}
        "422": {$ref: "#/components/responses/Unprocessable"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
  /v1/instances/{serial}/report:
    delete:
      operationId: forgetReport
      tags: [activations]
      summary: Undoes the reports of an instance (rule I5).
      description: The instance stays activated, and can have its accounts in the cluster.
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "404": [instance_not_found]
        "409": [report_missing]
        "410": [instance_removed]
        "422": [idempotency_mismatch, invalid]
        "500": [internal]
        "503": [clock_skew, no_leader, not_initialised, not_ready, overloaded, shutting_down, superseded]
        "504": [outcome_unknown, timeout]
      parameters:
        - {$ref: "#/components/parameters/Serial"}
        - {$ref: "#/components/parameters/DryRun"}
        - {$ref: "#/components/parameters/IdempotencyKey"}
        - {$ref: "#/components/parameters/Timeout"}
      responses:
        "200":
          description: The instance.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
            Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
            Idempotency-Key: {$ref: "#/components/headers/Idempotency-Key"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Instance"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/Conflict"}
        "410": {$ref: "#/components/responses/Gone"}
        "422": {$ref: "#/components/responses/Unprocessable"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
  /v1/audit:
    get:
      operationId: listAudit
      tags: [audit]
      summary: Lists rows of the audit trail, one for each decided write.
      description: Without `after`, you get the newest rows that match, or the newest ones before `before`. With `after`, you get the rows that follow it. Rows are always in the order of their decision. Those that the replicated state no longer has come from the answering node's files, if they are there; `source` tells them apart. One request searches at most 20,000 rows, so a short page is not always the last one. With `pool`, `user`, `lease` or `renewals=false`, rows have `event` and `result`, as in the event stream.
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "500": [internal]
        "503": [no_leader, not_initialised, not_ready, overloaded, shutting_down]
        "504": [index_timeout, timeout]
      parameters:
        - {$ref: "#/components/parameters/AfterRow"}
        - {$ref: "#/components/parameters/BeforeRow"}
        - {$ref: "#/components/parameters/Limit"}
        - {$ref: "#/components/parameters/ActorFilter"}
        - {$ref: "#/components/parameters/KindFilter"}
        - {$ref: "#/components/parameters/OutcomeFilter"}
        - {$ref: "#/components/parameters/RequestFilter"}
        - {$ref: "#/components/parameters/RowPool"}
        - {$ref: "#/components/parameters/RowUser"}
        - {$ref: "#/components/parameters/RowLease"}
        - {$ref: "#/components/parameters/Renewals"}
        - {$ref: "#/components/parameters/WholeRow"}
        - name: from
          in: query
          description: Begin with the first row from this time on, as with `after`.
          schema: {$ref: "#/components/schemas/Time"}
        - name: without
          in: query
          description: Leaves out these kinds, with commas between them.
          schema: {type: string, pattern: "^[a-z][a-z_]{0,63}(,[a-z][a-z_]{0,63})*$", maxLength: 1000}
        - name: results
          in: query
          description: Gives every row its `event` and `result`.
          schema: {type: boolean, default: false}
        - {$ref: "#/components/parameters/Consistency"}
        - {$ref: "#/components/parameters/MinIndex"}
        - {$ref: "#/components/parameters/Timeout"}
      responses:
        "200":
          description: A page of rows.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Age-Ms: {$ref: "#/components/headers/Licet-Age-Ms"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/AuditList"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
  /v1/audit/{seq}:
    get:
      operationId: getAuditRow
      tags: [audit]
      summary: Returns a row of the audit trail, with the reason if the write was refused.
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "404": [audit_row_not_found]
        "500": [internal]
        "503": [no_leader, not_initialised, not_ready, overloaded, shutting_down]
        "504": [index_timeout, timeout]
      parameters:
        - {$ref: "#/components/parameters/Row"}
        - {$ref: "#/components/parameters/Consistency"}
        - {$ref: "#/components/parameters/MinIndex"}
        - {$ref: "#/components/parameters/Timeout"}
      responses:
        "200":
          description: The row.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Age-Ms: {$ref: "#/components/headers/Licet-Age-Ms"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/AuditRow"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
  /v1/events:
    get:
      operationId: followEvents
      tags: [audit]
      summary: Sends each write as a server-sent event as soon as it is decided.
      description: |-
        Each event is a row of the audit trail. Every node sends the same events with the same ids, in the same order. The stream goes on until the client hangs up, for an hour at most. To continue it, send the last id to any node. Without an id, the stream begins now. Ids also come without an event, at the beginning and about every 15 s. `data` is one line of JSON, an AuditRow with `event` and `result`.
        
        A stream ends if you don't take an event within 10 s, when the node stops or has lost the cluster, and when the token ends. Streams count as waiting requests (`limits.waits`, `limits.waits_each`). The node never skips rows that it lacks, but answers 404 `audit_row_not_found`.
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "404": [audit_row_not_found]
        "500": [internal]
        "503": [no_leader, not_initialised, not_ready, overloaded, shutting_down]
        "504": [timeout]
      parameters:
        - {$ref: "#/components/parameters/LastEventID"}
        - {$ref: "#/components/parameters/AfterEvent"}
        - {$ref: "#/components/parameters/EventPool"}
        - {$ref: "#/components/parameters/EventUser"}
        - {$ref: "#/components/parameters/EventTicket"}
        - {$ref: "#/components/parameters/ActorFilter"}
        - {$ref: "#/components/parameters/KindFilter"}
        - {$ref: "#/components/parameters/OutcomeFilter"}
        - {$ref: "#/components/parameters/Timeout"}
      responses:
        "200":
          description: The events.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
          content:
            text/event-stream:
              schema: {type: string}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
  /v1/people/search:
    post:
      operationId: showPerson
      tags: [audit]
      summary: Returns all that is stored about a person (rule R4).
      description: The node searches its whole audit trail, and sends the answer as it goes. Other people's names are left out. The name is in the body, so that proxies don't log it.
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "413": [body_too_large]
        "415": [unsupported_media_type]
        "500": [internal]
        "503": [no_leader, not_initialised, not_ready, overloaded, shutting_down]
        "504": [index_timeout, timeout]
      parameters:
        - {$ref: "#/components/parameters/OfCustomer"}
        - {$ref: "#/components/parameters/Consistency"}
        - {$ref: "#/components/parameters/MinIndex"}
        - {$ref: "#/components/parameters/Timeout"}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/PersonName"}
      responses:
        "200":
          description: What is stored.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Age-Ms: {$ref: "#/components/headers/Licet-Age-Ms"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/PersonFile"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "415": {$ref: "#/components/responses/MediaType"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
  /v1/people/forget:
    post:
      operationId: forgetPerson
      tags: [audit]
      summary: Erases a person's name everywhere, or from what belongs to one customer (rule R4).
      description: The node first searches its history for former names and machines, for up to a minute. The state then forgets at once. A node has cleared its disk when `erased` in its status is at least this answer's Licet-Index.
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "409": [customer_limit_reached, person_has_seats]
        "413": [body_too_large]
        "415": [unsupported_media_type]
        "422": [idempotency_mismatch, invalid]
        "500": [internal]
        "503": [clock_skew, no_leader, not_initialised, not_ready, overloaded, shutting_down, superseded]
        "504": [outcome_unknown, timeout]
      parameters:
        - {$ref: "#/components/parameters/OfCustomer"}
        - {$ref: "#/components/parameters/DryRun"}
        - {$ref: "#/components/parameters/IdempotencyKey"}
        - {$ref: "#/components/parameters/Timeout"}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/PersonName"}
      responses:
        "200":
          description: What was erased.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
            Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
            Idempotency-Key: {$ref: "#/components/headers/Idempotency-Key"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/PersonForgotten"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "409": {$ref: "#/components/responses/Conflict"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "415": {$ref: "#/components/responses/MediaType"}
        "422": {$ref: "#/components/responses/Unprocessable"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
  /v1/reports/{report}:
    get:
      operationId: getReport
      tags: [audit]
      summary: Makes a report from this node's audit trail.
      description: The answer is lines of JSON, each with `percent`. Some have parts of `points`, `holders`, `verdicts` or `charges`. The last one has `answer`, or `fault` with `code` and `detail`. docs/reports.md explains the figures.
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "500": [internal]
        "503": [no_leader, not_initialised, not_ready, overloaded, shutting_down]
        "504": [index_timeout, timeout]
      parameters:
        - name: report
          in: path
          required: true
          description: The report.
          schema:
            type: string
            enum: [usage, denials, holders, forecast, what-if, verdict, week, seat-hours]
        - name: pool
          in: query
          description: Only this pool; required for what-if, and not allowed for verdict.
          schema: {$ref: "#/components/schemas/Name"}
        - name: product
          in: query
          description: Only this product.
          schema: {$ref: "#/components/schemas/Name"}
        - name: vendor
          in: query
          description: Only this vendor's pools.
          schema: {$ref: "#/components/schemas/Name"}
        - name: from
          in: query
          description: The first moment.
          schema: {$ref: "#/components/schemas/Time"}
        - name: to
          in: query
          description: The first moment that is too late.
          schema: {$ref: "#/components/schemas/Time"}
        - name: by
          in: query
          description: "For usage: day, hour or all. For denials: reason, user, pool, product, site, hour or day. For seat-hours: site, group, user or cost-centre."
          schema:
            type: string
            enum: [day, hour, all, reason, user, pool, product, site, group, cost-centre]
        - name: per
          in: query
          description: For usage; forecast takes pool or product. total adds up all pools.
          schema:
            type: string
            enum: [pool, product, site, total]
        - name: within
          in: query
          description: Seconds within which asking again is the same need; default 600.
          schema: {type: integer, minimum: 1, maximum: 31622400}
        - name: idle
          in: query
          description: Seconds after which a seat seems idle; default 43200.
          schema: {type: integer, minimum: 1, maximum: 31622400}
        - name: seats
          in: query
          description: "For what-if: up to nine numbers of further seats, with commas."
          schema: {type: string, minLength: 1, maxLength: 120, pattern: "^[0-9,-]+$"}
        - name: zone
          in: query
          description: "For week: a time zone such as Europe/Paris; default UTC."
          schema: {type: string, minLength: 1, maxLength: 64, pattern: "^[A-Za-z0-9/_+-]+$"}
        - name: names
          in: query
          description: Show names in place of pseudonyms (rule R5).
          schema: {type: boolean, default: false}
        - {$ref: "#/components/parameters/Consistency"}
        - {$ref: "#/components/parameters/MinIndex"}
        - {$ref: "#/components/parameters/Timeout"}
      responses:
        "200":
          description: The report.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Age-Ms: {$ref: "#/components/headers/Licet-Age-Ms"}
          content:
            application/x-ndjson:
              schema: {type: string, format: binary}
              example: "{\"percent\":40}"
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
  /v1/checkouts:
    post:
      operationId: checkout
      tags: [checkouts]
      summary: Takes seats, or queues for them (rules K1 to K6, Q1).
      description: The answer has a secret `handle`. You need it to renew or return the lease, and to keep or claim the ticket. A repeat with the same `Idempotency-Key` gets the same handle. A borrow also has a signed `token`. With `queue`, each request that must wait gets a ticket of its own (rule Q5). Without `pool`, licet chooses one, and the answer names it (rule K8).
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [borrow_barred, forbidden, user_barred]
        "404": [no_pool, pool_not_found, product_not_in_pool, seat_not_found]
        "409": [borrow_beyond_terms, borrow_forbidden, borrow_low_water, borrow_needs_lock, borrow_not_allowed, borrow_not_movable, borrow_too_long, cap_reached, client_limit_reached, contract_ended, contract_not_started, count_above_limit, customer_limit_reached, head_start_too_long, lease_not_replaced, limit_reached, limit_too_small, pool_ended, pool_full, pool_inactive, pool_stale, product_ambiguous, product_not_granted, project_busy, project_not_allowed, project_open_as_mono, project_open_as_team, project_required, quantity_reached, queue_ahead, queue_full, release_not_covered, seat_in_use, seat_out_of_service, seats_reserved, token_is_one, ttl_out_of_bounds, user_queue_full]
        "413": [body_too_large]
        "415": [unsupported_media_type]
        "422": [idempotency_mismatch, invalid]
        "500": [internal]
        "501": [unsupported]
        "503": [clock_skew, no_leader, not_initialised, not_ready, overloaded, shutting_down, superseded]
        "504": [outcome_unknown, timeout]
      parameters:
        - {$ref: "#/components/parameters/DryRun"}
        - {$ref: "#/components/parameters/IdempotencyKey"}
        - {$ref: "#/components/parameters/Prove"}
        - {$ref: "#/components/parameters/ProofVersion"}
        - {$ref: "#/components/parameters/Seen"}
        - {$ref: "#/components/parameters/RideOut"}
        - {$ref: "#/components/parameters/Timeout"}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/Checkout"}
      responses:
        "200":
          description: What a dry run would grant or queue, without `handle` and `token`.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
            Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
            Idempotency-Key: {$ref: "#/components/headers/Idempotency-Key"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/CheckoutDone"}
        "201":
          description: The lease.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
            Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
            Idempotency-Key: {$ref: "#/components/headers/Idempotency-Key"}
            Licet-Proof: {$ref: "#/components/headers/Licet-Proof"}
            Location: {$ref: "#/components/headers/Location"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/CheckoutDone"}
        "202":
          description: A ticket, because no seats are free and you set `queue`.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
            Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
            Idempotency-Key: {$ref: "#/components/headers/Idempotency-Key"}
            Licet-Proof: {$ref: "#/components/headers/Licet-Proof"}
            Location: {$ref: "#/components/headers/Location"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/CheckoutDone"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/Conflict"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "415": {$ref: "#/components/responses/MediaType"}
        "422": {$ref: "#/components/responses/Unprocessable"}
        "500": {$ref: "#/components/responses/Internal"}
        "501": {$ref: "#/components/responses/Unsupported"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
  /v1/checkouts/explain:
    post:
      operationId: explainCheckout
      tags: [checkouts]
      summary: Checks all conditions of a checkout and shows the result of each (rule K7).
      description: It changes nothing. A checkout would be denied for the first condition that fails. Without `pool`, it shows the answer of each pool.
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "404": [no_pool]
        "409": [product_ambiguous]
        "413": [body_too_large]
        "415": [unsupported_media_type]
        "500": [internal]
        "501": [unsupported]
        "503": [no_leader, not_initialised, not_ready, overloaded, shutting_down]
        "504": [index_timeout, timeout]
      parameters:
        - name: address
          in: query
          description: The IP address to suppose instead of the caller's (rule W1).
          schema: {type: string, minLength: 2, maxLength: 45}
        - {$ref: "#/components/parameters/Consistency"}
        - {$ref: "#/components/parameters/MinIndex"}
        - {$ref: "#/components/parameters/Timeout"}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/Checkout"}
      responses:
        "200":
          description: The conditions, in the order in which they are checked.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Age-Ms: {$ref: "#/components/headers/Licet-Age-Ms"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Explanation"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/Conflict"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "415": {$ref: "#/components/responses/MediaType"}
        "500": {$ref: "#/components/responses/Internal"}
        "501": {$ref: "#/components/responses/Unsupported"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
  /v1/bulk:
    post:
      operationId: bulk
      tags: [checkouts]
      summary: Handles up to 1,000 checkouts, renewals and check-ins, one after the other and independently.
      description: They are one write, so a repeat returns the same results. If an item is refused, its result says why.
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "413": [body_too_large]
        "415": [unsupported_media_type]
        "422": [idempotency_mismatch, invalid]
        "500": [internal]
        "501": [unsupported]
        "503": [clock_skew, no_leader, not_initialised, not_ready, overloaded, shutting_down, superseded]
        "504": [outcome_unknown, timeout]
      parameters:
        - {$ref: "#/components/parameters/DryRun"}
        - {$ref: "#/components/parameters/IdempotencyKey"}
        - {$ref: "#/components/parameters/Timeout"}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/Bulk"}
      responses:
        "200":
          description: A result for each item, in the same order.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
            Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
            Idempotency-Key: {$ref: "#/components/headers/Idempotency-Key"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/BulkDone"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "415": {$ref: "#/components/responses/MediaType"}
        "422": {$ref: "#/components/responses/Unprocessable"}
        "500": {$ref: "#/components/responses/Internal"}
        "501": {$ref: "#/components/responses/Unsupported"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
  /v1/cluster/members:
    get:
      operationId: listMembers
      tags: [cluster]
      summary: Lists the members of the cluster.
      description: The node that you ask asks all members.
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "500": [internal]
        "501": [unsupported]
        "503": [no_leader, not_ready, overloaded, shutting_down]
        "504": [timeout]
      parameters:
        - {$ref: "#/components/parameters/Timeout"}
      responses:
        "200":
          description: The members.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/MemberList"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "500": {$ref: "#/components/responses/Internal"}
        "501": {$ref: "#/components/responses/Unsupported"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
  /v1/cluster/endpoints:
    get:
      operationId: listEndpoints
      tags: [cluster]
      summary: Lists the addresses that belong in a connection file.
      description: It is for a customer's administrator, who may not see the members. A member that doesn't answer may be missing.
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "500": [internal]
        "501": [unsupported]
        "503": [no_leader, not_ready, overloaded, shutting_down]
        "504": [timeout]
      parameters:
        - {$ref: "#/components/parameters/Timeout"}
      responses:
        "200":
          description: Where the members serve this interface.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/EndpointList"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "500": {$ref: "#/components/responses/Internal"}
        "501": {$ref: "#/components/responses/Unsupported"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
  /v1/cluster/members/{id}:
    delete:
      operationId: removeMember
      tags: [cluster]
      summary: Removes a member from the cluster.
      description: Use it for a node that is gone for good; a node that still runs leaves with `POST /v1/cluster/leave`. It can come back only with `POST /v1/cluster/members/{id}/replace` or a join token from an operator.
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "404": [member_not_found]
        "409": [member_refused]
        "500": [internal]
        "501": [unsupported]
        "503": [no_leader, not_ready, overloaded, shutting_down]
        "504": [outcome_unknown, timeout]
      parameters:
        - {$ref: "#/components/parameters/MemberID"}
        - {$ref: "#/components/parameters/Timeout"}
      responses:
        "204":
          description: Done.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/Conflict"}
        "500": {$ref: "#/components/responses/Internal"}
        "501": {$ref: "#/components/responses/Unsupported"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
  /v1/cluster/members/{id}/replace:
    post:
      operationId: replaceMember
      tags: [cluster]
      summary: Brings a node that lost its data back under its name.
      description: For 30 s, the leader accepts a node without data that has the certificate of this name. The node replaces the present or former member. Send the request again until `GET /v1/cluster/members` shows the member with data.
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "404": [member_not_found]
        "409": [member_refused]
        "500": [internal]
        "501": [unsupported]
        "503": [no_leader, not_ready, overloaded, shutting_down]
        "504": [outcome_unknown, timeout]
      parameters:
        - {$ref: "#/components/parameters/MemberID"}
        - {$ref: "#/components/parameters/Timeout"}
      responses:
        "204":
          description: Done.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/Conflict"}
        "500": {$ref: "#/components/responses/Internal"}
        "501": {$ref: "#/components/responses/Unsupported"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
  /v1/cluster/transfer:
    post:
      operationId: transferLeadership
      tags: [cluster]
      summary: Moves leadership to another voter.
      description: "Without a body or `to`, the leader chooses a voter that it can reach: from the most preferred site, then the most up to date."
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "404": [member_not_found]
        "409": [member_refused]
        "413": [body_too_large]
        "415": [unsupported_media_type]
        "500": [internal]
        "501": [unsupported]
        "503": [no_leader, not_ready, overloaded, shutting_down]
        "504": [outcome_unknown, timeout]
      parameters:
        - {$ref: "#/components/parameters/Timeout"}
      requestBody:
        required: false
        content:
          application/json:
            schema: {$ref: "#/components/schemas/Transfer"}
      responses:
        "204":
          description: Done.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/Conflict"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "415": {$ref: "#/components/responses/MediaType"}
        "500": {$ref: "#/components/responses/Internal"}
        "501": {$ref: "#/components/responses/Unsupported"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
  /v1/cluster/clock:
    post:
      operationId: setClock
      tags: [cluster]
      summary: Sets the cluster's time to the clocks of its nodes.
      description: The time goes back if it is at least a minute ahead of the leader's clock (rule D5). Contracts and pools that only the wrong time ended serve again, and the pages of usage tell of it. With `forward`, the cluster follows a jump of the clocks that it holds back (rule D3).
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "413": [body_too_large]
        "415": [unsupported_media_type]
        "422": [idempotency_mismatch, invalid]
        "500": [internal]
        "503": [clock_skew, no_leader, not_initialised, not_ready, overloaded, shutting_down, superseded]
        "504": [outcome_unknown, timeout]
      parameters:
        - {$ref: "#/components/parameters/DryRun"}
        - {$ref: "#/components/parameters/IdempotencyKey"}
        - {$ref: "#/components/parameters/Timeout"}
      requestBody:
        required: false
        content:
          application/json:
            schema: {$ref: "#/components/schemas/ClockChange"}
      responses:
        "200":
          description: The time before and after.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
            Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
            Idempotency-Key: {$ref: "#/components/headers/Idempotency-Key"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/ClockSet"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "415": {$ref: "#/components/responses/MediaType"}
        "422": {$ref: "#/components/responses/Unprocessable"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
  /v1/cluster/gossip-key:
    get:
      operationId: listGossipKeys
      tags: [cluster]
      summary: Lists the gossip keys of each member.
      description: The node that you ask asks the others. Each key appears as the first digits of its hash; the keys themselves never leave the nodes.
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "500": [internal]
        "503": [not_ready]
        "504": [timeout]
      parameters:
        - {$ref: "#/components/parameters/Timeout"}
      responses:
        "200":
          description: The members and their keys.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/GossipKeyList"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
  /v1/cluster/gossip-key/rotate:
    post:
      operationId: rotateGossipKey
      tags: [cluster]
      summary: Replaces the gossip key of all members.
      description: All nodes accept the new key before any uses it, and all use it before any forgets the old one. Members that do not answer get it when they are back. If a member answers but can't take a step, you get `rotation_incomplete`. Gossip goes on; send the same request again to continue.
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "409": [gossip_plain, rotation_incomplete]
        "500": [internal]
        "501": [unsupported]
        "503": [no_leader, not_ready, overloaded, shutting_down]
        "504": [outcome_unknown, timeout]
      parameters:
        - {$ref: "#/components/parameters/Timeout"}
      responses:
        "200":
          description: The new key.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/GossipKeyRotation"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "409": {$ref: "#/components/responses/Conflict"}
        "500": {$ref: "#/components/responses/Internal"}
        "501": {$ref: "#/components/responses/Unsupported"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
  /v1/cluster/signing-key:
    get:
      operationId: listSigningKeys
      tags: [cluster]
      summary: Shows the cluster's signing keys, and which members can sign with the current one.
      description: The node that you ask asks the others. Private keys leave the nodes only in a backup that you request with them.
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "500": [internal]
        "503": [not_ready]
        "504": [timeout]
      parameters:
        - {$ref: "#/components/parameters/Timeout"}
      responses:
        "200":
          description: The keys and the members.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/SigningKeyList"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
  /v1/cluster/signing-key/rotate:
    post:
      operationId: rotateSigningKey
      tags: [cluster]
      summary: Gives the cluster a new signing key.
      description: All members that answer store the private half before the cluster signs with it; the others get it when they are back. Existing signatures stay valid. If a member answers but can't store the key, you get `rotation_incomplete`. The cluster then keeps the former key; send the same request to try again.
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "409": [rotation_incomplete, signing_key_limit_reached]
        "500": [internal]
        "501": [unsupported]
        "503": [clock_skew, no_leader, not_ready, overloaded, shutting_down]
        "504": [outcome_unknown, timeout]
      parameters:
        - {$ref: "#/components/parameters/Timeout"}
      responses:
        "200":
          description: The new key.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/SigningKeyRotation"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "409": {$ref: "#/components/responses/Conflict"}
        "500": {$ref: "#/components/responses/Internal"}
        "501": {$ref: "#/components/responses/Unsupported"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
  /v1/cluster/signing-key/{key}:
    delete:
      operationId: retireSigningKey
      tags: [cluster]
      summary: Retires a former signing key of the cluster.
      description: From then on, the cluster refuses license keys, borrow tokens, join tokens and backups that this key signed, and no longer lists it among the public keys. You can't retire the current key.
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "404": [signing_key_not_found]
        "409": [signing_key_in_use]
        "422": [idempotency_mismatch, invalid]
        "500": [internal]
        "503": [clock_skew, no_leader, not_initialised, not_ready, overloaded, shutting_down, superseded]
        "504": [outcome_unknown, timeout]
      parameters:
        - {$ref: "#/components/parameters/SigningKeyID"}
        - {$ref: "#/components/parameters/DryRun"}
        - {$ref: "#/components/parameters/IdempotencyKey"}
        - {$ref: "#/components/parameters/Timeout"}
      responses:
        "200":
          description: The key that was retired.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
            Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
            Idempotency-Key: {$ref: "#/components/headers/Idempotency-Key"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/SigningKey"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/Conflict"}
        "422": {$ref: "#/components/responses/Unprocessable"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
  /v1/cluster/join-tokens:
    post:
      operationId: createJoinToken
      tags: [cluster]
      summary: Makes a token that lets one node join.
      description: If `cluster.require_join_token` is set, nodes need one besides their certificate. It is valid for the node that it names until it expires, and is stored nowhere.
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "409": [member_refused]
        "413": [body_too_large]
        "415": [unsupported_media_type]
        "500": [internal]
        "503": [not_ready, shutting_down]
      parameters:
        - {$ref: "#/components/parameters/Timeout"}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/JoinTokenRequest"}
      responses:
        "200":
          description: The token. It is a secret.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/JoinToken"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "409": {$ref: "#/components/responses/Conflict"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "415": {$ref: "#/components/responses/MediaType"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
  /v1/cluster/leave:
    post:
      operationId: leaveCluster
      tags: [cluster]
      summary: Takes this node out of the cluster.
      description: If the node leads, it hands leadership over first. It is removed from the voters, and then stops serving.
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "409": [member_refused]
        "500": [internal]
        "501": [unsupported]
        "503": [no_leader, not_ready, overloaded, shutting_down]
        "504": [outcome_unknown, timeout]
      parameters:
        - {$ref: "#/components/parameters/Timeout"}
      responses:
        "204":
          description: Done.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "409": {$ref: "#/components/responses/Conflict"}
        "500": {$ref: "#/components/responses/Internal"}
        "501": {$ref: "#/components/responses/Unsupported"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
  /v1/backup:
    get:
      operationId: getBackup
      tags: [cluster]
      summary: Returns a backup of the cluster's state.
      description: The backup shows one moment, however long it takes, and is signed with the cluster's signing key. It contains the private key only if an operator asks for it; the audit trail records that, so the request can fail like a write. The answer is complete only if its end arrived. A restore notices if a backup was cut off or altered. An auditor's backup lacks the addresses of webhooks.
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "500": [internal]
        "501": [unsupported]
        "503": [clock_skew, no_leader, not_initialised, not_ready, overloaded, shutting_down, superseded]
        "504": [index_timeout, outcome_unknown, timeout]
      parameters:
        - {$ref: "#/components/parameters/WithSigningKey"}
        - {$ref: "#/components/parameters/Consistency"}
        - {$ref: "#/components/parameters/MinIndex"}
        - {$ref: "#/components/parameters/Timeout"}
      responses:
        "200":
          description: The backup.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Age-Ms: {$ref: "#/components/headers/Licet-Age-Ms"}
          content:
            application/vnd.licet.backup:
              schema: {type: string, format: binary}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "500": {$ref: "#/components/responses/Internal"}
        "501": {$ref: "#/components/responses/Unsupported"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
  /v1/restore:
    post:
      operationId: restoreBackup
      tags: [cluster]
      summary: Replaces the cluster's data with a backup.
      description: Only the leader accepts this. Contracts, instances, accounts, pools, leases, tickets and settings come from the backup. The cluster keeps its id, keys, clock, numbering and audit trail, and forgets all request ids except this one. It answers when a majority has the data.
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "409": [leader_only, wrong_cluster]
        "413": [body_too_large]
        "415": [unsupported_media_type]
        "422": [backup_invalid, idempotency_mismatch]
        "500": [internal]
        "501": [unsupported]
        "503": [clock_skew, no_leader, not_ready, overloaded, shutting_down, storage_failed]
        "504": [outcome_unknown, timeout]
      parameters:
        - name: into
          in: query
          required: true
          description: The id of the cluster whose data you want to replace; any other cluster refuses.
          schema: {$ref: "#/components/schemas/Name"}
        - name: from
          in: query
          description: The id of the cluster that wrote the backup; required if it is another one.
          schema: {$ref: "#/components/schemas/Name"}
        - {$ref: "#/components/parameters/IdempotencyKey"}
        - {$ref: "#/components/parameters/Timeout"}
      requestBody:
        required: true
        content:
          application/vnd.licet.backup:
            schema: {type: string, format: binary}
      responses:
        "200":
          description: What was restored.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Restored"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "409": {$ref: "#/components/responses/Conflict"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "415": {$ref: "#/components/responses/MediaType"}
        "422": {$ref: "#/components/responses/Unprocessable"}
        "500": {$ref: "#/components/responses/Internal"}
        "501": {$ref: "#/components/responses/Unsupported"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
  /v1/contracts:
    get:
      operationId: listContracts
      tags: [contracts]
      summary: Lists the contracts, by id.
      description: Listed contracts have no `document`.
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "500": [internal]
        "503": [no_leader, not_initialised, not_ready, overloaded, shutting_down]
        "504": [index_timeout, timeout]
      parameters:
        - {$ref: "#/components/parameters/AfterContract"}
        - {$ref: "#/components/parameters/Limit"}
        - {$ref: "#/components/parameters/Consistency"}
        - {$ref: "#/components/parameters/MinIndex"}
        - {$ref: "#/components/parameters/Timeout"}
      responses:
        "200":
          description: A page of contracts.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Age-Ms: {$ref: "#/components/headers/Licet-Age-Ms"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/ContractList"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
    post:
      operationId: putContract
      tags: [contracts]
      summary: Imports a contract or its next revision.
      description: A higher revision replaces a lower one (rule C3), at its start if that is still to come. The same revision with the same content changes nothing. But if the key that signed it was revoked, the same revision signed by a key in force replaces it.
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "409": [contract_elsewhere, contract_unbound, customer_differs, revision_conflict, revision_stale, vendor_key_limited, vendor_key_revoked, vendor_removed]
        "413": [body_too_large]
        "415": [unsupported_media_type]
        "422": [document_invalid, idempotency_mismatch, invalid]
        "500": [internal]
        "503": [clock_skew, no_leader, not_initialised, not_ready, overloaded, shutting_down, superseded]
        "504": [outcome_unknown, timeout]
      parameters:
        - {$ref: "#/components/parameters/DryRun"}
        - {$ref: "#/components/parameters/IdempotencyKey"}
        - {$ref: "#/components/parameters/Timeout"}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/ContractImport"}
      responses:
        "200":
          description: The contract.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
            Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
            Idempotency-Key: {$ref: "#/components/headers/Idempotency-Key"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Contract"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "409": {$ref: "#/components/responses/Conflict"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "415": {$ref: "#/components/responses/MediaType"}
        "422": {$ref: "#/components/responses/Unprocessable"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
  /v1/contracts/{id}:
    get:
      operationId: getContract
      tags: [contracts]
      summary: Returns a contract.
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "404": [contract_not_found]
        "409": [contract_ambiguous]
        "500": [internal]
        "503": [no_leader, not_initialised, not_ready, overloaded, shutting_down]
        "504": [index_timeout, timeout]
      parameters:
        - {$ref: "#/components/parameters/ContractID"}
        - {$ref: "#/components/parameters/Consistency"}
        - {$ref: "#/components/parameters/MinIndex"}
        - {$ref: "#/components/parameters/Timeout"}
      responses:
        "200":
          description: The contract.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Age-Ms: {$ref: "#/components/headers/Licet-Age-Ms"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Contract"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/Conflict"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
  /v1/contracts/{id}/usage:
    get:
      operationId: getContractUsage
      tags: [contracts]
      summary: Returns how many seats and accounts of a contract were in use in a month, signed for a bill.
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "404": [contract_not_found]
        "409": [contract_ambiguous]
        "500": [internal]
        "503": [no_leader, not_initialised, not_ready, overloaded, shutting_down]
        "504": [index_timeout, timeout]
      parameters:
        - {$ref: "#/components/parameters/ContractID"}
        - {$ref: "#/components/parameters/Month"}
        - {$ref: "#/components/parameters/ProofVersion"}
        - {$ref: "#/components/parameters/Consistency"}
        - {$ref: "#/components/parameters/MinIndex"}
        - {$ref: "#/components/parameters/Timeout"}
      responses:
        "200":
          description: The use.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Age-Ms: {$ref: "#/components/headers/Licet-Age-Ms"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/ContractUsage"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/Conflict"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
  /v1/contracts/{id}/shares:
    get:
      operationId: listShares
      tags: [contracts]
      summary: Lists what sites may have of a contract, and what they have.
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "404": [contract_not_found]
        "409": [contract_ambiguous]
        "500": [internal]
        "503": [no_leader, not_initialised, not_ready, overloaded, shutting_down]
        "504": [index_timeout, timeout]
      parameters:
        - {$ref: "#/components/parameters/ContractID"}
        - {$ref: "#/components/parameters/Consistency"}
        - {$ref: "#/components/parameters/MinIndex"}
        - {$ref: "#/components/parameters/Timeout"}
      responses:
        "200":
          description: The shares, by site.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Age-Ms: {$ref: "#/components/headers/Licet-Age-Ms"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/ShareList"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/Conflict"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
  /v1/contracts/{id}/shares/{site}:
    put:
      operationId: putShare
      tags: [contracts]
      summary: Limits what the instances and pools of a site may have of a contract (rule P8).
      description: The site gets nothing of what the share does not name. If it has more already, it keeps that.
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "404": [contract_not_found]
        "409": [contract_ambiguous]
        "412": [changed_meanwhile]
        "413": [body_too_large]
        "415": [unsupported_media_type]
        "422": [idempotency_mismatch, invalid]
        "500": [internal]
        "503": [clock_skew, no_leader, not_initialised, not_ready, overloaded, shutting_down, superseded]
        "504": [outcome_unknown, timeout]
      parameters:
        - {$ref: "#/components/parameters/ContractID"}
        - name: site
          in: path
          required: true
          description: The site.
          schema: {$ref: "#/components/schemas/Name"}
        - {$ref: "#/components/parameters/IfMatch"}
        - {$ref: "#/components/parameters/DryRun"}
        - {$ref: "#/components/parameters/IdempotencyKey"}
        - {$ref: "#/components/parameters/Timeout"}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/ShareChange"}
      responses:
        "200":
          description: The share.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
            Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
            Idempotency-Key: {$ref: "#/components/headers/Idempotency-Key"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Share"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/Conflict"}
        "412": {$ref: "#/components/responses/PreconditionFailed"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "415": {$ref: "#/components/responses/MediaType"}
        "422": {$ref: "#/components/responses/Unprocessable"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
    delete:
      operationId: removeShare
      tags: [contracts]
      summary: Removes a site's limit.
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "404": [contract_not_found]
        "409": [contract_ambiguous]
        "412": [changed_meanwhile]
        "422": [idempotency_mismatch, invalid]
        "500": [internal]
        "503": [clock_skew, no_leader, not_initialised, not_ready, overloaded, shutting_down, superseded]
        "504": [outcome_unknown, timeout]
      parameters:
        - {$ref: "#/components/parameters/ContractID"}
        - name: site
          in: path
          required: true
          description: The site.
          schema: {$ref: "#/components/schemas/Name"}
        - {$ref: "#/components/parameters/IfMatch"}
        - {$ref: "#/components/parameters/DryRun"}
        - {$ref: "#/components/parameters/IdempotencyKey"}
        - {$ref: "#/components/parameters/Timeout"}
      responses:
        "200":
          description: Contract and site.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
            Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
            Idempotency-Key: {$ref: "#/components/headers/Idempotency-Key"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Share"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/Conflict"}
        "412": {$ref: "#/components/responses/PreconditionFailed"}
        "422": {$ref: "#/components/responses/Unprocessable"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
  /v1/customers:
    get:
      operationId: listCustomers
      tags: [customers]
      summary: Lists the hosted customers, by when they are due for renewal.
      description: Those for whom everything has ended come last, the latest first.
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "500": [internal]
        "503": [no_leader, not_initialised, not_ready, overloaded, shutting_down]
        "504": [index_timeout, timeout]
      parameters:
        - {$ref: "#/components/parameters/Search"}
        - name: after
          in: query
          description: Use `next` of the previous page.
          schema: {$ref: "#/components/schemas/Line"}
        - {$ref: "#/components/parameters/Limit"}
        - {$ref: "#/components/parameters/Consistency"}
        - {$ref: "#/components/parameters/MinIndex"}
        - {$ref: "#/components/parameters/Timeout"}
      responses:
        "200":
          description: A page of customers.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Age-Ms: {$ref: "#/components/headers/Licet-Age-Ms"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/CustomerList"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
    post:
      operationId: addCustomer
      tags: [customers]
      summary: Loads a contract, and gives its customer a pool, a sign-in and a token for desktops.
      description: All steps are tried before the first is taken, and each can be refused like its own request. You can repeat the request at any time, with any `Idempotency-Key`. It then completes what was interrupted, and brings back nothing that was changed, deleted or revoked since. Whoever made the tokens gets their secrets again. A further contract or revision makes only the tokens that the customer lacks.
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "409": [contract_ended, customer_differs, customer_exists, person_has_role, pool_exists, pool_name_taken, revision_conflict, revision_stale]
        "413": [body_too_large]
        "415": [unsupported_media_type]
        "422": [document_invalid, idempotency_mismatch, invalid]
        "500": [internal]
        "501": [unsupported]
        "503": [clock_skew, no_leader, not_initialised, not_ready, overloaded, shutting_down, superseded]
        "504": [outcome_unknown, timeout]
      parameters:
        - {$ref: "#/components/parameters/DryRun"}
        - {$ref: "#/components/parameters/IdempotencyKey"}
        - {$ref: "#/components/parameters/Timeout"}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/CustomerOrder"}
      responses:
        "200":
          description: What the customer has of this contract.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
            Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
            Idempotency-Key: {$ref: "#/components/headers/Idempotency-Key"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/CustomerSetup"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "409": {$ref: "#/components/responses/Conflict"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "415": {$ref: "#/components/responses/MediaType"}
        "422": {$ref: "#/components/responses/Unprocessable"}
        "500": {$ref: "#/components/responses/Internal"}
        "501": {$ref: "#/components/responses/Unsupported"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
  /scim/v2/instances/{serial}/{area}/ServiceProviderConfig:
    get:
      operationId: getScimConfig
      tags: [directories]
      summary: Says which parts of SCIM 2.0 licet supports (RFC 7643, section 5).
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "404": [area_not_found, instance_not_found]
        "409": [instance_reports]
        "410": [instance_removed]
        "500": [internal]
        "503": [no_leader, not_initialised, not_ready, overloaded, shutting_down]
        "504": [index_timeout, timeout]
      parameters:
        - {$ref: "#/components/parameters/Serial"}
        - {$ref: "#/components/parameters/ScimArea"}
        - {$ref: "#/components/parameters/Consistency"}
        - {$ref: "#/components/parameters/MinIndex"}
        - {$ref: "#/components/parameters/Timeout"}
      responses:
        "200":
          description: The configuration.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Age-Ms: {$ref: "#/components/headers/Licet-Age-Ms"}
          content:
            application/scim+json:
              schema: {$ref: "#/components/schemas/ScimDocument"}
        "400": {$ref: "#/components/responses/ScimRefused"}
        "401": {$ref: "#/components/responses/ScimRefused"}
        "403": {$ref: "#/components/responses/ScimRefused"}
        "404": {$ref: "#/components/responses/ScimRefused"}
        "409": {$ref: "#/components/responses/ScimRefused"}
        "410": {$ref: "#/components/responses/ScimRefused"}
        "500": {$ref: "#/components/responses/ScimRefused"}
        "503": {$ref: "#/components/responses/ScimRefused"}
        "504": {$ref: "#/components/responses/ScimRefused"}
  /scim/v2/instances/{serial}/{area}/ResourceTypes:
    get:
      operationId: listScimTypes
      tags: [directories]
      summary: Lists the types that you can provision (RFC 7643, section 6).
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "404": [area_not_found, instance_not_found]
        "409": [instance_reports]
        "410": [instance_removed]
        "500": [internal]
        "503": [no_leader, not_initialised, not_ready, overloaded, shutting_down]
        "504": [index_timeout, timeout]
      parameters:
        - {$ref: "#/components/parameters/Serial"}
        - {$ref: "#/components/parameters/ScimArea"}
        - {$ref: "#/components/parameters/Consistency"}
        - {$ref: "#/components/parameters/MinIndex"}
        - {$ref: "#/components/parameters/Timeout"}
      responses:
        "200":
          description: The only type, User.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Age-Ms: {$ref: "#/components/headers/Licet-Age-Ms"}
          content:
            application/scim+json:
              schema: {$ref: "#/components/schemas/ScimDocument"}
        "400": {$ref: "#/components/responses/ScimRefused"}
        "401": {$ref: "#/components/responses/ScimRefused"}
        "403": {$ref: "#/components/responses/ScimRefused"}
        "404": {$ref: "#/components/responses/ScimRefused"}
        "409": {$ref: "#/components/responses/ScimRefused"}
        "410": {$ref: "#/components/responses/ScimRefused"}
        "500": {$ref: "#/components/responses/ScimRefused"}
        "503": {$ref: "#/components/responses/ScimRefused"}
        "504": {$ref: "#/components/responses/ScimRefused"}
  /scim/v2/instances/{serial}/{area}/ResourceTypes/{type}:
    get:
      operationId: getScimType
      tags: [directories]
      summary: Returns a type by its name (RFC 7644, section 4).
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "404": [area_not_found, instance_not_found]
        "409": [instance_reports]
        "410": [instance_removed]
        "500": [internal]
        "503": [no_leader, not_initialised, not_ready, overloaded, shutting_down]
        "504": [index_timeout, timeout]
      parameters:
        - {$ref: "#/components/parameters/Serial"}
        - {$ref: "#/components/parameters/ScimArea"}
        - name: type
          in: path
          required: true
          description: "`User`, the only one."
          schema: {type: string, minLength: 1, maxLength: 200}
        - {$ref: "#/components/parameters/Consistency"}
        - {$ref: "#/components/parameters/MinIndex"}
        - {$ref: "#/components/parameters/Timeout"}
      responses:
        "200":
          description: The type User.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Age-Ms: {$ref: "#/components/headers/Licet-Age-Ms"}
          content:
            application/scim+json:
              schema: {$ref: "#/components/schemas/ScimDocument"}
        "400": {$ref: "#/components/responses/ScimRefused"}
        "401": {$ref: "#/components/responses/ScimRefused"}
        "403": {$ref: "#/components/responses/ScimRefused"}
        "404": {$ref: "#/components/responses/ScimRefused"}
        "409": {$ref: "#/components/responses/ScimRefused"}
        "410": {$ref: "#/components/responses/ScimRefused"}
        "500": {$ref: "#/components/responses/ScimRefused"}
        "503": {$ref: "#/components/responses/ScimRefused"}
        "504": {$ref: "#/components/responses/ScimRefused"}
  /scim/v2/instances/{serial}/{area}/Schemas:
    get:
      operationId: listScimSchemas
      tags: [directories]
      summary: Lists the attributes that licet keeps (RFC 7643, section 7).
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "404": [area_not_found, instance_not_found]
        "409": [instance_reports]
        "410": [instance_removed]
        "500": [internal]
        "503": [no_leader, not_initialised, not_ready, overloaded, shutting_down]
        "504": [index_timeout, timeout]
      parameters:
        - {$ref: "#/components/parameters/Serial"}
        - {$ref: "#/components/parameters/ScimArea"}
        - {$ref: "#/components/parameters/Consistency"}
        - {$ref: "#/components/parameters/MinIndex"}
        - {$ref: "#/components/parameters/Timeout"}
      responses:
        "200":
          description: The schema of users.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Age-Ms: {$ref: "#/components/headers/Licet-Age-Ms"}
          content:
            application/scim+json:
              schema: {$ref: "#/components/schemas/ScimDocument"}
        "400": {$ref: "#/components/responses/ScimRefused"}
        "401": {$ref: "#/components/responses/ScimRefused"}
        "403": {$ref: "#/components/responses/ScimRefused"}
        "404": {$ref: "#/components/responses/ScimRefused"}
        "409": {$ref: "#/components/responses/ScimRefused"}
        "410": {$ref: "#/components/responses/ScimRefused"}
        "500": {$ref: "#/components/responses/ScimRefused"}
        "503": {$ref: "#/components/responses/ScimRefused"}
        "504": {$ref: "#/components/responses/ScimRefused"}
  /scim/v2/instances/{serial}/{area}/Schemas/{schema}:
    get:
      operationId: getScimSchema
      tags: [directories]
      summary: Returns a schema by its URN (RFC 7644, section 4).
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "404": [area_not_found, instance_not_found]
        "409": [instance_reports]
        "410": [instance_removed]
        "500": [internal]
        "503": [no_leader, not_initialised, not_ready, overloaded, shutting_down]
        "504": [index_timeout, timeout]
      parameters:
        - {$ref: "#/components/parameters/Serial"}
        - {$ref: "#/components/parameters/ScimArea"}
        - name: schema
          in: path
          required: true
          description: "`urn:ietf:params:scim:schemas:core:2.0:User`, the only one."
          schema: {type: string, minLength: 1, maxLength: 200}
        - {$ref: "#/components/parameters/Consistency"}
        - {$ref: "#/components/parameters/MinIndex"}
        - {$ref: "#/components/parameters/Timeout"}
      responses:
        "200":
          description: The schema of users.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Age-Ms: {$ref: "#/components/headers/Licet-Age-Ms"}
          content:
            application/scim+json:
              schema: {$ref: "#/components/schemas/ScimDocument"}
        "400": {$ref: "#/components/responses/ScimRefused"}
        "401": {$ref: "#/components/responses/ScimRefused"}
        "403": {$ref: "#/components/responses/ScimRefused"}
        "404": {$ref: "#/components/responses/ScimRefused"}
        "409": {$ref: "#/components/responses/ScimRefused"}
        "410": {$ref: "#/components/responses/ScimRefused"}
        "500": {$ref: "#/components/responses/ScimRefused"}
        "503": {$ref: "#/components/responses/ScimRefused"}
        "504": {$ref: "#/components/responses/ScimRefused"}
  /scim/v2/instances/{serial}/{area}/Groups:
    get:
      operationId: listScimGroups
      tags: [directories]
      summary: Returns an empty list, as there are no groups.
      description: Providers ask for groups even if they provision none.
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "404": [area_not_found, instance_not_found]
        "409": [instance_reports]
        "410": [instance_removed]
        "500": [internal]
        "503": [no_leader, not_initialised, not_ready, overloaded, shutting_down]
        "504": [index_timeout, timeout]
      parameters:
        - {$ref: "#/components/parameters/Serial"}
        - {$ref: "#/components/parameters/ScimArea"}
        - {$ref: "#/components/parameters/Consistency"}
        - {$ref: "#/components/parameters/MinIndex"}
        - {$ref: "#/components/parameters/Timeout"}
      responses:
        "200":
          description: An empty list.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Age-Ms: {$ref: "#/components/headers/Licet-Age-Ms"}
          content:
            application/scim+json:
              schema: {$ref: "#/components/schemas/ScimUserList"}
        "400": {$ref: "#/components/responses/ScimRefused"}
        "401": {$ref: "#/components/responses/ScimRefused"}
        "403": {$ref: "#/components/responses/ScimRefused"}
        "404": {$ref: "#/components/responses/ScimRefused"}
        "409": {$ref: "#/components/responses/ScimRefused"}
        "410": {$ref: "#/components/responses/ScimRefused"}
        "500": {$ref: "#/components/responses/ScimRefused"}
        "503": {$ref: "#/components/responses/ScimRefused"}
        "504": {$ref: "#/components/responses/ScimRefused"}
  /scim/v2/instances/{serial}/{area}/Users:
    get:
      operationId: listScimUsers
      tags: [directories]
      summary: Finds the accounts of an area (RFC 7644, section 3.4.2).
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "404": [area_not_found, instance_not_found]
        "409": [instance_reports]
        "410": [instance_removed]
        "500": [internal]
        "503": [no_leader, not_initialised, not_ready, overloaded, shutting_down]
        "504": [index_timeout, timeout]
      parameters:
        - {$ref: "#/components/parameters/Serial"}
        - {$ref: "#/components/parameters/ScimArea"}
        - {$ref: "#/components/parameters/ScimFilter"}
        - {$ref: "#/components/parameters/ScimStartIndex"}
        - {$ref: "#/components/parameters/ScimCount"}
        - {$ref: "#/components/parameters/ScimAttributes"}
        - {$ref: "#/components/parameters/ScimExcluded"}
        - {$ref: "#/components/parameters/Consistency"}
        - {$ref: "#/components/parameters/MinIndex"}
        - {$ref: "#/components/parameters/Timeout"}
      responses:
        "200":
          description: A page of users.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Age-Ms: {$ref: "#/components/headers/Licet-Age-Ms"}
          content:
            application/scim+json:
              schema: {$ref: "#/components/schemas/ScimUserList"}
        "400": {$ref: "#/components/responses/ScimRefused"}
        "401": {$ref: "#/components/responses/ScimRefused"}
        "403": {$ref: "#/components/responses/ScimRefused"}
        "404": {$ref: "#/components/responses/ScimRefused"}
        "409": {$ref: "#/components/responses/ScimRefused"}
        "410": {$ref: "#/components/responses/ScimRefused"}
        "500": {$ref: "#/components/responses/ScimRefused"}
        "503": {$ref: "#/components/responses/ScimRefused"}
        "504": {$ref: "#/components/responses/ScimRefused"}
    post:
      operationId: createScimUser
      tags: [directories]
      summary: Creates an account (rules A1, A3).
      description: "If no seat is free, the account is created blocked, and the answer has `active: false`. If an account of the area has the `externalId` under another name, it is renamed instead. A blocked account that has the name and another `externalId` is replaced."
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "404": [account_not_found, area_not_found, instance_not_found]
        "409": [account_exists, contract_ended, contract_not_started, customer_limit_reached, instance_reports]
        "410": [instance_removed]
        "413": [body_too_large]
        "415": [unsupported_media_type]
        "422": [idempotency_mismatch, invalid]
        "500": [internal]
        "503": [clock_skew, no_leader, not_initialised, not_ready, overloaded, shutting_down, superseded]
        "504": [outcome_unknown, timeout]
      parameters:
        - {$ref: "#/components/parameters/Serial"}
        - {$ref: "#/components/parameters/ScimArea"}
        - {$ref: "#/components/parameters/ScimAttributes"}
        - {$ref: "#/components/parameters/ScimExcluded"}
        - {$ref: "#/components/parameters/DryRun"}
        - {$ref: "#/components/parameters/IdempotencyKey"}
        - {$ref: "#/components/parameters/Timeout"}
      requestBody:
        required: true
        content:
          application/scim+json:
            schema: {$ref: "#/components/schemas/ScimUserRequest"}
      responses:
        "200":
          description: What a dry run would create.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
            Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
            Idempotency-Key: {$ref: "#/components/headers/RequestKey"}
          content:
            application/scim+json:
              schema: {$ref: "#/components/schemas/ScimUser"}
        "201":
          description: The user.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
            Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
            Idempotency-Key: {$ref: "#/components/headers/RequestKey"}
            Location: {$ref: "#/components/headers/ScimLocation"}
          content:
            application/scim+json:
              schema: {$ref: "#/components/schemas/ScimUser"}
        "400": {$ref: "#/components/responses/ScimRefused"}
        "401": {$ref: "#/components/responses/ScimRefused"}
        "403": {$ref: "#/components/responses/ScimRefused"}
        "404": {$ref: "#/components/responses/ScimRefused"}
        "409": {$ref: "#/components/responses/ScimRefused"}
        "410": {$ref: "#/components/responses/ScimRefused"}
        "413": {$ref: "#/components/responses/ScimRefused"}
        "415": {$ref: "#/components/responses/ScimRefused"}
        "422": {$ref: "#/components/responses/ScimRefused"}
        "500": {$ref: "#/components/responses/ScimRefused"}
        "503": {$ref: "#/components/responses/ScimRefused"}
        "504": {$ref: "#/components/responses/ScimRefused"}
  /scim/v2/instances/{serial}/{area}/Users/{user}:
    get:
      operationId: getScimUser
      tags: [directories]
      summary: Returns an account.
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "404": [account_not_found, area_not_found, instance_not_found]
        "409": [instance_reports]
        "410": [instance_removed]
        "500": [internal]
        "503": [no_leader, not_initialised, not_ready, overloaded, shutting_down]
        "504": [index_timeout, timeout]
      parameters:
        - {$ref: "#/components/parameters/Serial"}
        - {$ref: "#/components/parameters/ScimArea"}
        - {$ref: "#/components/parameters/ScimID"}
        - {$ref: "#/components/parameters/ScimAttributes"}
        - {$ref: "#/components/parameters/ScimExcluded"}
        - {$ref: "#/components/parameters/Consistency"}
        - {$ref: "#/components/parameters/MinIndex"}
        - {$ref: "#/components/parameters/Timeout"}
      responses:
        "200":
          description: The user.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Age-Ms: {$ref: "#/components/headers/Licet-Age-Ms"}
          content:
            application/scim+json:
              schema: {$ref: "#/components/schemas/ScimUser"}
        "400": {$ref: "#/components/responses/ScimRefused"}
        "401": {$ref: "#/components/responses/ScimRefused"}
        "403": {$ref: "#/components/responses/ScimRefused"}
        "404": {$ref: "#/components/responses/ScimRefused"}
        "409": {$ref: "#/components/responses/ScimRefused"}
        "410": {$ref: "#/components/responses/ScimRefused"}
        "500": {$ref: "#/components/responses/ScimRefused"}
        "503": {$ref: "#/components/responses/ScimRefused"}
        "504": {$ref: "#/components/responses/ScimRefused"}
    put:
      operationId: replaceScimUser
      tags: [directories]
      summary: Blocks or unblocks an account (rules A3, A4).
      description: "Another userName renames the account, but its id stays. If no seat is free, the account waits for one, and the answer has `active: false`."
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "404": [account_not_found, area_not_found, instance_not_found]
        "409": [account_exists, contract_ended, contract_not_started, instance_reports]
        "410": [instance_removed]
        "413": [body_too_large]
        "415": [unsupported_media_type]
        "422": [idempotency_mismatch, invalid]
        "500": [internal]
        "503": [clock_skew, no_leader, not_initialised, not_ready, overloaded, shutting_down, superseded]
        "504": [outcome_unknown, timeout]
      parameters:
        - {$ref: "#/components/parameters/Serial"}
        - {$ref: "#/components/parameters/ScimArea"}
        - {$ref: "#/components/parameters/ScimID"}
        - {$ref: "#/components/parameters/ScimAttributes"}
        - {$ref: "#/components/parameters/ScimExcluded"}
        - {$ref: "#/components/parameters/DryRun"}
        - {$ref: "#/components/parameters/IdempotencyKey"}
        - {$ref: "#/components/parameters/Timeout"}
      requestBody:
        required: true
        content:
          application/scim+json:
            schema: {$ref: "#/components/schemas/ScimUserRequest"}
      responses:
        "200":
          description: The user.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
            Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
            Idempotency-Key: {$ref: "#/components/headers/RequestKey"}
          content:
            application/scim+json:
              schema: {$ref: "#/components/schemas/ScimUser"}
        "400": {$ref: "#/components/responses/ScimRefused"}
        "401": {$ref: "#/components/responses/ScimRefused"}
        "403": {$ref: "#/components/responses/ScimRefused"}
        "404": {$ref: "#/components/responses/ScimRefused"}
        "409": {$ref: "#/components/responses/ScimRefused"}
        "410": {$ref: "#/components/responses/ScimRefused"}
        "413": {$ref: "#/components/responses/ScimRefused"}
        "415": {$ref: "#/components/responses/ScimRefused"}
        "422": {$ref: "#/components/responses/ScimRefused"}
        "500": {$ref: "#/components/responses/ScimRefused"}
        "503": {$ref: "#/components/responses/ScimRefused"}
        "504": {$ref: "#/components/responses/ScimRefused"}
    patch:
      operationId: changeScimUser
      tags: [directories]
      summary: Blocks or unblocks an account by operations (RFC 7644, section 3.5.2).
      description: It works like PUT, for the attributes that you name.
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "404": [account_not_found, area_not_found, instance_not_found]
        "409": [account_exists, contract_ended, contract_not_started, instance_reports]
        "410": [instance_removed]
        "413": [body_too_large]
        "415": [unsupported_media_type]
        "422": [idempotency_mismatch, invalid]
        "500": [internal]
        "503": [clock_skew, no_leader, not_initialised, not_ready, overloaded, shutting_down, superseded]
        "504": [outcome_unknown, timeout]
      parameters:
        - {$ref: "#/components/parameters/Serial"}
        - {$ref: "#/components/parameters/ScimArea"}
        - {$ref: "#/components/parameters/ScimID"}
        - {$ref: "#/components/parameters/ScimAttributes"}
        - {$ref: "#/components/parameters/ScimExcluded"}
        - {$ref: "#/components/parameters/DryRun"}
        - {$ref: "#/components/parameters/IdempotencyKey"}
        - {$ref: "#/components/parameters/Timeout"}
      requestBody:
        required: true
        content:
          application/scim+json:
            schema: {$ref: "#/components/schemas/ScimPatch"}
      responses:
        "200":
          description: The user.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
            Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
            Idempotency-Key: {$ref: "#/components/headers/RequestKey"}
          content:
            application/scim+json:
              schema: {$ref: "#/components/schemas/ScimUser"}
        "400": {$ref: "#/components/responses/ScimRefused"}
        "401": {$ref: "#/components/responses/ScimRefused"}
        "403": {$ref: "#/components/responses/ScimRefused"}
        "404": {$ref: "#/components/responses/ScimRefused"}
        "409": {$ref: "#/components/responses/ScimRefused"}
        "410": {$ref: "#/components/responses/ScimRefused"}
        "413": {$ref: "#/components/responses/ScimRefused"}
        "415": {$ref: "#/components/responses/ScimRefused"}
        "422": {$ref: "#/components/responses/ScimRefused"}
        "500": {$ref: "#/components/responses/ScimRefused"}
        "503": {$ref: "#/components/responses/ScimRefused"}
        "504": {$ref: "#/components/responses/ScimRefused"}
    delete:
      operationId: deleteScimUser
      tags: [directories]
      summary: Removes an account for good (rule A4).
      description: A repeat gets 404.
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "404": [account_not_found, area_not_found, instance_not_found]
        "409": [instance_reports]
        "410": [instance_removed]
        "422": [idempotency_mismatch, invalid]
        "500": [internal]
        "503": [clock_skew, no_leader, not_initialised, not_ready, overloaded, shutting_down, superseded]
        "504": [outcome_unknown, timeout]
      parameters:
        - {$ref: "#/components/parameters/Serial"}
        - {$ref: "#/components/parameters/ScimArea"}
        - {$ref: "#/components/parameters/ScimID"}
        - {$ref: "#/components/parameters/DryRun"}
        - {$ref: "#/components/parameters/IdempotencyKey"}
        - {$ref: "#/components/parameters/Timeout"}
      responses:
        "204":
          description: It is gone.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
            Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
            Idempotency-Key: {$ref: "#/components/headers/RequestKey"}
        "400": {$ref: "#/components/responses/ScimRefused"}
        "401": {$ref: "#/components/responses/ScimRefused"}
        "403": {$ref: "#/components/responses/ScimRefused"}
        "404": {$ref: "#/components/responses/ScimRefused"}
        "409": {$ref: "#/components/responses/ScimRefused"}
        "410": {$ref: "#/components/responses/ScimRefused"}
        "422": {$ref: "#/components/responses/ScimRefused"}
        "500": {$ref: "#/components/responses/ScimRefused"}
        "503": {$ref: "#/components/responses/ScimRefused"}
        "504": {$ref: "#/components/responses/ScimRefused"}
  /v1/groups:
    get:
      operationId: listGroups
      tags: [groups]
      summary: Lists the groups of the cluster or of one customer, by name and without their members.
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "500": [internal]
        "503": [no_leader, not_initialised, not_ready, overloaded, shutting_down]
        "504": [index_timeout, timeout]
      parameters:
        - {$ref: "#/components/parameters/AfterGroup"}
        - {$ref: "#/components/parameters/Limit"}
        - {$ref: "#/components/parameters/OfCustomer"}
        - {$ref: "#/components/parameters/Consistency"}
        - {$ref: "#/components/parameters/MinIndex"}
        - {$ref: "#/components/parameters/Timeout"}
      responses:
        "200":
          description: A page of groups.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Age-Ms: {$ref: "#/components/headers/Licet-Age-Ms"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/GroupList"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
  /v1/groups/{group}:
    get:
      operationId: getGroup
      tags: [groups]
      summary: Returns a group with its members.
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "404": [group_not_found]
        "500": [internal]
        "503": [no_leader, not_initialised, not_ready, overloaded, shutting_down]
        "504": [index_timeout, timeout]
      parameters:
        - {$ref: "#/components/parameters/GroupName"}
        - {$ref: "#/components/parameters/OfCustomer"}
        - {$ref: "#/components/parameters/Consistency"}
        - {$ref: "#/components/parameters/MinIndex"}
        - {$ref: "#/components/parameters/Timeout"}
      responses:
        "200":
          description: The group.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Age-Ms: {$ref: "#/components/headers/Licet-Age-Ms"}
            ETag: {$ref: "#/components/headers/ETag"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Group"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
    put:
      operationId: putGroup
      tags: [groups]
      summary: Creates a group, or replaces its members (rule W2).
      description: Holders keep their seats. Tickets that could never be served any more are dropped.
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "409": [customer_limit_reached, group_limit_reached]
        "412": [changed_meanwhile]
        "413": [body_too_large]
        "415": [unsupported_media_type]
        "422": [idempotency_mismatch, invalid]
        "500": [internal]
        "503": [clock_skew, no_leader, not_initialised, not_ready, overloaded, shutting_down, superseded]
        "504": [outcome_unknown, timeout]
      parameters:
        - {$ref: "#/components/parameters/GroupName"}
        - {$ref: "#/components/parameters/OfCustomer"}
        - {$ref: "#/components/parameters/IfMatch"}
        - {$ref: "#/components/parameters/DryRun"}
        - {$ref: "#/components/parameters/IdempotencyKey"}
        - {$ref: "#/components/parameters/Timeout"}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/GroupMembers"}
      responses:
        "200":
          description: What has changed.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
            Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
            Idempotency-Key: {$ref: "#/components/headers/Idempotency-Key"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/GroupChange"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "409": {$ref: "#/components/responses/Conflict"}
        "412": {$ref: "#/components/responses/PreconditionFailed"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "415": {$ref: "#/components/responses/MediaType"}
        "422": {$ref: "#/components/responses/Unprocessable"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
    patch:
      operationId: editGroup
      tags: [groups]
      summary: Removes members from a group, and then adds others.
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "404": [group_not_found]
        "409": [customer_limit_reached, group_limit_reached]
        "412": [changed_meanwhile]
        "413": [body_too_large]
        "415": [unsupported_media_type]
        "422": [idempotency_mismatch, invalid]
        "500": [internal]
        "503": [clock_skew, no_leader, not_initialised, not_ready, overloaded, shutting_down, superseded]
        "504": [outcome_unknown, timeout]
      parameters:
        - {$ref: "#/components/parameters/GroupName"}
        - {$ref: "#/components/parameters/OfCustomer"}
        - {$ref: "#/components/parameters/IfMatch"}
        - {$ref: "#/components/parameters/DryRun"}
        - {$ref: "#/components/parameters/IdempotencyKey"}
        - {$ref: "#/components/parameters/Timeout"}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/GroupEdit"}
      responses:
        "200":
          description: What has changed.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
            Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
            Idempotency-Key: {$ref: "#/components/headers/Idempotency-Key"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/GroupChange"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/Conflict"}
        "412": {$ref: "#/components/responses/PreconditionFailed"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "415": {$ref: "#/components/responses/MediaType"}
        "422": {$ref: "#/components/responses/Unprocessable"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
    delete:
      operationId: deleteGroup
      tags: [groups]
      summary: Deletes a group that no pool names.
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "404": [group_not_found]
        "409": [group_in_use]
        "412": [changed_meanwhile]
        "422": [idempotency_mismatch, invalid]
        "500": [internal]
        "503": [clock_skew, no_leader, not_initialised, not_ready, overloaded, shutting_down, superseded]
        "504": [outcome_unknown, timeout]
      parameters:
        - {$ref: "#/components/parameters/GroupName"}
        - {$ref: "#/components/parameters/OfCustomer"}
        - {$ref: "#/components/parameters/IfMatch"}
        - {$ref: "#/components/parameters/DryRun"}
        - {$ref: "#/components/parameters/IdempotencyKey"}
        - {$ref: "#/components/parameters/Timeout"}
      responses:
        "200":
          description: What has changed.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
            Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
            Idempotency-Key: {$ref: "#/components/headers/Idempotency-Key"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/GroupChange"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/Conflict"}
        "412": {$ref: "#/components/responses/PreconditionFailed"}
        "422": {$ref: "#/components/responses/Unprocessable"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
  /v1/instances:
    get:
      operationId: listInstances
      tags: [instances]
      summary: Lists the instances, by serial number.
      description: Listed instances have no `key`.
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "409": [contract_ambiguous]
        "500": [internal]
        "503": [no_leader, not_initialised, not_ready, overloaded, shutting_down]
        "504": [index_timeout, timeout]
      parameters:
        - {$ref: "#/components/parameters/ContractFilter"}
        - {$ref: "#/components/parameters/AfterInstance"}
        - {$ref: "#/components/parameters/Limit"}
        - {$ref: "#/components/parameters/Consistency"}
        - {$ref: "#/components/parameters/MinIndex"}
        - {$ref: "#/components/parameters/Timeout"}
      responses:
        "200":
          description: A page of instances.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Age-Ms: {$ref: "#/components/headers/Licet-Age-Ms"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/InstanceList"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "409": {$ref: "#/components/responses/Conflict"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
    post:
      operationId: createInstance
      tags: [instances]
      summary: Creates an instance of a contract (rules I1, I4).
      description: The answer has the serial number and the signed license key.
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "404": [contract_not_found]
        "409": [contract_ambiguous, contract_ended, contract_exhausted, customer_limit_reached, instance_exists, share_exceeded]
        "413": [body_too_large]
        "415": [unsupported_media_type]
        "422": [idempotency_mismatch, invalid]
        "500": [internal]
        "503": [clock_skew, no_leader, not_initialised, not_ready, overloaded, shutting_down, superseded]
        "504": [outcome_unknown, timeout]
      parameters:
        - {$ref: "#/components/parameters/DryRun"}
        - {$ref: "#/components/parameters/IdempotencyKey"}
        - {$ref: "#/components/parameters/Timeout"}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/InstanceCreation"}
      responses:
        "200":
          description: What a dry run would create, without `key`.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
            Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
            Idempotency-Key: {$ref: "#/components/headers/Idempotency-Key"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Instance"}
        "201":
          description: The instance.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
            Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
            Idempotency-Key: {$ref: "#/components/headers/Idempotency-Key"}
            Location: {$ref: "#/components/headers/Location"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Instance"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/Conflict"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "415": {$ref: "#/components/responses/MediaType"}
        "422": {$ref: "#/components/responses/Unprocessable"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
  /v1/instances/{serial}:
    get:
      operationId: getInstance
      tags: [instances]
      summary: Returns an instance.
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "404": [instance_not_found]
        "410": [instance_removed]
        "500": [internal]
        "503": [no_leader, not_initialised, not_ready, overloaded, shutting_down]
        "504": [index_timeout, timeout]
      parameters:
        - {$ref: "#/components/parameters/Serial"}
        - {$ref: "#/components/parameters/Consistency"}
        - {$ref: "#/components/parameters/MinIndex"}
        - {$ref: "#/components/parameters/Timeout"}
      responses:
        "200":
          description: The instance.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Age-Ms: {$ref: "#/components/headers/Licet-Age-Ms"}
            ETag: {$ref: "#/components/headers/ETag"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Instance"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "410": {$ref: "#/components/responses/Gone"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
    patch:
      operationId: resizeInstance
      tags: [instances]
      summary: Changes the allocation of the areas that you name (rules I1, I2, I4).
      description: You can always reduce an allocation. The answer has the new license key; the old one is now refused.
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "404": [instance_not_found]
        "409": [contract_ended, contract_exhausted, share_exceeded]
        "410": [instance_removed]
        "412": [changed_meanwhile]
        "413": [body_too_large]
        "415": [unsupported_media_type]
        "422": [idempotency_mismatch, invalid]
        "500": [internal]
        "503": [clock_skew, no_leader, not_initialised, not_ready, overloaded, shutting_down, superseded]
        "504": [outcome_unknown, timeout]
      parameters:
        - {$ref: "#/components/parameters/Serial"}
        - {$ref: "#/components/parameters/IfMatch"}
        - {$ref: "#/components/parameters/DryRun"}
        - {$ref: "#/components/parameters/IdempotencyKey"}
        - {$ref: "#/components/parameters/Timeout"}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/InstanceChange"}
      responses:
        "200":
          description: The instance.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
            Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
            Idempotency-Key: {$ref: "#/components/headers/Idempotency-Key"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Instance"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/Conflict"}
        "410": {$ref: "#/components/responses/Gone"}
        "412": {$ref: "#/components/responses/PreconditionFailed"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "415": {$ref: "#/components/responses/MediaType"}
        "422": {$ref: "#/components/responses/Unprocessable"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
    delete:
      operationId: removeInstance
      tags: [instances]
      summary: Removes an instance (rule I3).
      description: The instance stops, its key ends, and its allocation is free at once. Its serial number is never used again. The answer shows the instance as it was.
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "404": [instance_not_found]
        "410": [instance_removed]
        "422": [idempotency_mismatch, invalid]
        "500": [internal]
        "503": [clock_skew, no_leader, not_initialised, not_ready, overloaded, shutting_down, superseded]
        "504": [outcome_unknown, timeout]
      parameters:
        - {$ref: "#/components/parameters/Serial"}
        - {$ref: "#/components/parameters/DryRun"}
        - {$ref: "#/components/parameters/IdempotencyKey"}
        - {$ref: "#/components/parameters/Timeout"}
      responses:
        "200":
          description: The instance.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
            Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
            Idempotency-Key: {$ref: "#/components/headers/Idempotency-Key"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Instance"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "410": {$ref: "#/components/responses/Gone"}
        "422": {$ref: "#/components/responses/Unprocessable"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
  /v1/instances/{serial}/key:
    get:
      operationId: getInstanceKey
      tags: [instances]
      summary: Returns the license key in force (rule I4).
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "404": [instance_not_found]
        "410": [instance_removed]
        "500": [internal]
        "503": [no_leader, not_initialised, not_ready, overloaded, shutting_down]
        "504": [index_timeout, timeout]
      parameters:
        - {$ref: "#/components/parameters/Serial"}
        - {$ref: "#/components/parameters/ProofVersion"}
        - {$ref: "#/components/parameters/Consistency"}
        - {$ref: "#/components/parameters/MinIndex"}
        - {$ref: "#/components/parameters/Timeout"}
      responses:
        "200":
          description: The license key.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Age-Ms: {$ref: "#/components/headers/Licet-Age-Ms"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/LicenseKey"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "410": {$ref: "#/components/responses/Gone"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
  /v1/keys:
    get:
      operationId: getKeys
      tags: [keys]
      summary: Returns the public keys of the vendors and of the cluster.
      description: The signing keys verify license keys offline.
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "500": [internal]
        "503": [no_leader, not_initialised, not_ready, overloaded, shutting_down]
        "504": [index_timeout, timeout]
      parameters:
        - {$ref: "#/components/parameters/Consistency"}
        - {$ref: "#/components/parameters/MinIndex"}
        - {$ref: "#/components/parameters/Timeout"}
      responses:
        "200":
          description: The keys.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Age-Ms: {$ref: "#/components/headers/Licet-Age-Ms"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Keys"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
  /v1/vendor-keys:
    get:
      operationId: listVendorKeys
      tags: [keys]
      summary: Lists the keys of vendors, in force or revoked, the most senior first.
      description: A key can revoke itself and the later keys of its vendor. The role vendor sees only its own. The cluster accepts contracts that a key in force signed.
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "500": [internal]
        "503": [no_leader, not_initialised, not_ready, overloaded, shutting_down]
        "504": [index_timeout, timeout]
      parameters:
        - {$ref: "#/components/parameters/Consistency"}
        - {$ref: "#/components/parameters/MinIndex"}
        - {$ref: "#/components/parameters/Timeout"}
      responses:
        "200":
          description: The keys.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Age-Ms: {$ref: "#/components/headers/Licet-Age-Ms"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/VendorKeyList"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
    post:
      operationId: changeVendorKeys
      tags: [keys]
      summary: Adds, revokes or replaces a vendor key with a signed statement.
      description: The signature must come from a vendor key in force that is not junior to the one that it revokes (rule C2). Sending the statement again changes nothing. A revoked key never comes back. Contracts in force that it signed go on, with `vendor_key_revoked`.
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "404": [vendor_key_not_found]
        "409": [last_vendor_key, vendor_key_limit_reached, vendor_key_limited, vendor_key_outranked, vendor_key_revoked, vendor_key_taken, vendor_removed]
        "413": [body_too_large]
        "415": [unsupported_media_type]
        "422": [document_invalid, idempotency_mismatch, invalid]
        "500": [internal]
        "503": [clock_skew, no_leader, not_initialised, not_ready, overloaded, shutting_down, superseded]
        "504": [outcome_unknown, timeout]
      parameters:
        - {$ref: "#/components/parameters/DryRun"}
        - {$ref: "#/components/parameters/IdempotencyKey"}
        - {$ref: "#/components/parameters/Timeout"}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/VendorStatement"}
      responses:
        "200":
          description: The keys in the statement, as they are now.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
            Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
            Idempotency-Key: {$ref: "#/components/headers/Idempotency-Key"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/VendorKeyChange"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/Conflict"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "415": {$ref: "#/components/responses/MediaType"}
        "422": {$ref: "#/components/responses/Unprocessable"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
  /v1/me/seats:
    get:
      operationId: getMySeats
      tags: [leases]
      summary: Lists your own leases and tickets.
      description: "The routes below `/v1/me` are for a person: anybody with a token of OpenID Connect, also without a role, and a client for one user, within its pools."
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "500": [internal]
        "503": [no_leader, not_initialised, not_ready, overloaded, shutting_down]
        "504": [index_timeout, timeout]
      parameters:
        - {$ref: "#/components/parameters/Consistency"}
        - {$ref: "#/components/parameters/MinIndex"}
        - {$ref: "#/components/parameters/Timeout"}
      responses:
        "200":
          description: Your seats.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Age-Ms: {$ref: "#/components/headers/Licet-Age-Ms"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/MySeats"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
  /v1/me/pools:
    get:
      operationId: listMyPools
      tags: [leases]
      summary: Lists the pools that you may use, and whether a seat is free for you.
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "500": [internal]
        "503": [no_leader, not_initialised, not_ready, overloaded, shutting_down]
        "504": [index_timeout, timeout]
      parameters:
        - {$ref: "#/components/parameters/AfterPool"}
        - {$ref: "#/components/parameters/Limit"}
        - {$ref: "#/components/parameters/Consistency"}
        - {$ref: "#/components/parameters/MinIndex"}
        - {$ref: "#/components/parameters/Timeout"}
      responses:
        "200":
          description: A page of pools.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Age-Ms: {$ref: "#/components/headers/Licet-Age-Ms"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/MyPoolList"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
  /v1/me/leases/{lease}:
    delete:
      operationId: returnMyLease
      tags: [leases]
      summary: Returns a lease of your own without its handle. A borrow needs its token.
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "404": [lease_not_found]
        "409": [borrow_token_needed, lease_outside]
        "422": [idempotency_mismatch, invalid]
        "500": [internal]
        "503": [clock_skew, no_leader, not_initialised, not_ready, overloaded, shutting_down, superseded]
        "504": [outcome_unknown, timeout]
      parameters:
        - {$ref: "#/components/parameters/LeaseID"}
        - {$ref: "#/components/parameters/DryRun"}
        - {$ref: "#/components/parameters/IdempotencyKey"}
        - {$ref: "#/components/parameters/Timeout"}
      responses:
        "200":
          description: It has ended.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
            Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
            Idempotency-Key: {$ref: "#/components/headers/Idempotency-Key"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/LeaseEnded"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/Conflict"}
        "422": {$ref: "#/components/responses/Unprocessable"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
  /v1/leases:
    get:
      operationId: listLeases
      tags: [leases]
      summary: Lists the leases, by id.
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "500": [internal]
        "503": [no_leader, not_initialised, not_ready, overloaded, shutting_down]
        "504": [index_timeout, timeout]
      parameters:
        - {$ref: "#/components/parameters/PoolFilter"}
        - {$ref: "#/components/parameters/UserFilter"}
        - {$ref: "#/components/parameters/ProjectFilter"}
        - {$ref: "#/components/parameters/Search"}
        - {$ref: "#/components/parameters/AfterLease"}
        - {$ref: "#/components/parameters/Limit"}
        - {$ref: "#/components/parameters/Consistency"}
        - {$ref: "#/components/parameters/MinIndex"}
        - {$ref: "#/components/parameters/Timeout"}
      responses:
        "200":
          description: A page of leases.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Age-Ms: {$ref: "#/components/headers/Licet-Age-Ms"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/LeaseList"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
  /v1/leases/{lease}:
    get:
      operationId: getLease
      tags: [leases]
      summary: Returns a lease.
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "404": [lease_not_found]
        "410": [lease_ended]
        "500": [internal]
        "503": [no_leader, not_initialised, not_ready, overloaded, shutting_down]
        "504": [index_timeout, timeout]
      parameters:
        - {$ref: "#/components/parameters/LeaseID"}
        - name: Licet-Handle
          in: header
          description: The secret handle. A client's token without a user needs it to read a lease, and to see whose a ticket is.
          schema: {type: string, minLength: 1, maxLength: 128, pattern: "^[A-Za-z0-9_-]+$"}
        - {$ref: "#/components/parameters/Consistency"}
        - {$ref: "#/components/parameters/MinIndex"}
        - {$ref: "#/components/parameters/Timeout"}
      responses:
        "200":
          description: The lease, without its handle.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Age-Ms: {$ref: "#/components/headers/Licet-Age-Ms"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Lease"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "410": {$ref: "#/components/responses/Gone"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
    delete:
      operationId: revokeLease
      tags: [leases]
      summary: Lets an operator end a lease without its handle (rule K6).
      description: The company's own seats stay taken until the holder returns them, or the lease's time is up (rule V8).
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "404": [lease_not_found]
        "409": [borrow_not_returnable, lease_outside]
        "410": [lease_ended]
        "422": [idempotency_mismatch, invalid]
        "500": [internal]
        "503": [clock_skew, no_leader, not_initialised, not_ready, overloaded, shutting_down, superseded]
        "504": [outcome_unknown, timeout]
      parameters:
        - {$ref: "#/components/parameters/LeaseID"}
        - {$ref: "#/components/parameters/Reason"}
        - name: force
          in: query
          description: Frees own seats at once, although their job may still run.
          schema: {type: boolean, default: false}
        - {$ref: "#/components/parameters/DryRun"}
        - {$ref: "#/components/parameters/IdempotencyKey"}
        - {$ref: "#/components/parameters/Timeout"}
      responses:
        "200":
          description: It has ended.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
            Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
            Idempotency-Key: {$ref: "#/components/headers/Idempotency-Key"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/LeaseEnded"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/Conflict"}
        "410": {$ref: "#/components/responses/Gone"}
        "422": {$ref: "#/components/responses/Unprocessable"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
  /v1/leases/{lease}/renew:
    post:
      operationId: renewLease
      tags: [leases]
      summary: Renews a lease (rule K2).
      description: You can't renew a lease that has ended. A shorter TTL never makes a lease end earlier than before. An extension by a node that is cut off has `cut_off`, and its index and term are 0 (rule S2).
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden, not_holder]
        "404": [lease_not_found]
        "409": [borrow_not_renewable, ttl_out_of_bounds]
        "410": [lease_ended]
        "413": [body_too_large]
        "415": [unsupported_media_type]
        "422": [idempotency_mismatch, invalid]
        "500": [internal]
        "503": [clock_skew, no_leader, not_initialised, not_ready, overloaded, shutting_down, superseded]
        "504": [outcome_unknown, timeout]
      parameters:
        - {$ref: "#/components/parameters/LeaseID"}
        - {$ref: "#/components/parameters/DryRun"}
        - {$ref: "#/components/parameters/IdempotencyKey"}
        - {$ref: "#/components/parameters/Prove"}
        - {$ref: "#/components/parameters/ProofVersion"}
        - {$ref: "#/components/parameters/Seen"}
        - {$ref: "#/components/parameters/RideOut"}
        - {$ref: "#/components/parameters/MayWait"}
        - {$ref: "#/components/parameters/Timeout"}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/Renewal"}
      responses:
        "200":
          description: Its new end.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
            Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
            Idempotency-Key: {$ref: "#/components/headers/Idempotency-Key"}
            Licet-Proof: {$ref: "#/components/headers/Licet-Proof"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Renewed"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/Conflict"}
        "410": {$ref: "#/components/responses/Gone"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "415": {$ref: "#/components/responses/MediaType"}
        "422": {$ref: "#/components/responses/Unprocessable"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
  /v1/leases/{lease}/return:
    post:
      operationId: returnLease
      tags: [leases]
      summary: Returns a lease (rule K3).
      description: If the lease has already ended, that is no error; the answer says so. Own seats that waited for their holder are then free (rule V8).
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden, not_holder]
        "404": [lease_not_found]
        "409": [borrow_token_needed, lease_outside]
        "413": [body_too_large]
        "415": [unsupported_media_type]
        "422": [idempotency_mismatch, invalid]
        "500": [internal]
        "503": [clock_skew, no_leader, not_initialised, not_ready, overloaded, shutting_down, superseded]
        "504": [outcome_unknown, timeout]
      parameters:
        - {$ref: "#/components/parameters/LeaseID"}
        - {$ref: "#/components/parameters/DryRun"}
        - {$ref: "#/components/parameters/IdempotencyKey"}
        - {$ref: "#/components/parameters/Timeout"}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/Held"}
      responses:
        "200":
          description: It has ended.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
            Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
            Idempotency-Key: {$ref: "#/components/headers/Idempotency-Key"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/LeaseEnded"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/Conflict"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "415": {$ref: "#/components/responses/MediaType"}
        "422": {$ref: "#/components/responses/Unprocessable"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
  /v1/borrows/return:
    post:
      operationId: returnBorrow
      tags: [leases]
      summary: Returns a borrow early, with its token (rule K4).
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "404": [lease_not_found]
        "409": [borrow_not_returnable]
        "413": [body_too_large]
        "415": [unsupported_media_type]
        "422": [borrow_token_invalid, idempotency_mismatch, invalid]
        "500": [internal]
        "503": [clock_skew, no_leader, not_initialised, not_ready, overloaded, shutting_down, superseded]
        "504": [outcome_unknown, timeout]
      parameters:
        - {$ref: "#/components/parameters/DryRun"}
        - {$ref: "#/components/parameters/IdempotencyKey"}
        - {$ref: "#/components/parameters/Timeout"}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/BorrowReturn"}
      responses:
        "200":
          description: It has ended.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
            Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
            Idempotency-Key: {$ref: "#/components/headers/Idempotency-Key"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/LeaseEnded"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/Conflict"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "415": {$ref: "#/components/responses/MediaType"}
        "422": {$ref: "#/components/responses/Unprocessable"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
  /healthz:
    get:
      operationId: getHealth
      tags: [node]
      summary: Checks whether the process answers.
      description: It checks nothing else. Use it to decide whether to restart the process.
      security: []
      x-problems:
        "400": [bad_request]
        "500": [internal]
      responses:
        "200":
          description: The process answers.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Health"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "500": {$ref: "#/components/responses/Internal"}
  /readyz:
    get:
      operationId: getReadiness
      tags: [node]
      summary: Checks whether this node can serve now.
      description: Use it to decide whether to send this node requests.
      security: []
      x-problems:
        "400": [bad_request]
        "500": [internal]
        "503": [clock_skew, no_leader, not_initialised, not_ready, overloaded, shutting_down]
      responses:
        "200":
          description: The node can serve.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Health"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
  /v1/openapi.yaml:
    get:
      operationId: getDocument
      tags: [node]
      summary: Returns this document.
      security: []
      x-problems:
        "400": [bad_request]
        "500": [internal]
      responses:
        "200":
          description: This document.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
          content:
            application/yaml:
              schema: {type: string}
        "400": {$ref: "#/components/responses/BadRequest"}
        "500": {$ref: "#/components/responses/Internal"}
  /v1/login:
    get:
      operationId: getLoginProvider
      tags: [node]
      summary: Names the OpenID Connect provider at which a command line can sign in.
      security: []
      x-problems:
        "400": [bad_request]
        "500": [internal]
      responses:
        "200":
          description: The provider, or an empty object if the node has none.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/LoginProvider"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "500": {$ref: "#/components/responses/Internal"}
  /metrics:
    get:
      operationId: getMetrics
      tags: [node]
      summary: Returns this node's metrics for Prometheus.
      description: The format is Prometheus text, version 0.0.4; docs/metrics.md lists the names. The node answers from its own data. You need the role operator or auditor, or the token in `auth.metrics_token_file`, which opens nothing else.
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "500": [internal]
        "503": [not_ready, overloaded]
      responses:
        "200":
          description: All metrics.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
          content:
            text/plain:
              schema: {type: string}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
  /debug/pprof/{profile}:
    get:
      operationId: getProfile
      tags: [node]
      summary: Takes a profile of this node's process for pprof.
      description: The node's configuration must have `http.profiling`. A node takes one profile at a time, only of itself. A CPU profile counts as a waiting request, and ends early when the request's time is up or the node is about to stop.
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "404": [profiling_off]
        "500": [internal]
        "503": [not_ready, overloaded, shutting_down]
        "504": [timeout]
      parameters:
        - name: profile
          in: path
          required: true
          description: "`profile` records CPU time; the others show the present moment."
          schema:
            type: string
            enum: [profile, allocs, goroutine, heap]
        - name: seconds
          in: query
          description: How long `profile` takes; not for the others.
          schema: {type: integer, format: uint32, minimum: 1, maximum: 60, default: 30}
        - {$ref: "#/components/parameters/Timeout"}
      responses:
        "200":
          description: The profile in pprof's format, packed with gzip.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
          content:
            application/octet-stream:
              schema: {type: string, format: binary}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
  /v1/status:
    get:
      operationId: getStatus
      tags: [node]
      summary: Returns this node's status.
      description: The node answers quickly and by itself, even when it is cut off.
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "500": [internal]
        "503": [not_ready]
      responses:
        "200":
          description: The node.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/NodeStatus"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
  /v1/contracts/{id}/responsible:
    get:
      operationId: getResponsible
      tags: [notices]
      summary: Returns the address that is notified when a limit stops somebody (rule A6).
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "404": [contract_not_found]
        "409": [contract_ambiguous]
        "500": [internal]
        "503": [no_leader, not_initialised, not_ready, overloaded, shutting_down]
        "504": [index_timeout, timeout]
      parameters:
        - {$ref: "#/components/parameters/ContractID"}
        - {$ref: "#/components/parameters/Consistency"}
        - {$ref: "#/components/parameters/MinIndex"}
        - {$ref: "#/components/parameters/Timeout"}
      responses:
        "200":
          description: The address.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Age-Ms: {$ref: "#/components/headers/Licet-Age-Ms"}
            ETag: {$ref: "#/components/headers/ETag"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Responsible"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/Conflict"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
    put:
      operationId: setResponsible
      tags: [notices]
      summary: Changes the address that is notified (rule A6).
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "404": [contract_not_found]
        "409": [contract_ambiguous]
        "412": [changed_meanwhile]
        "413": [body_too_large]
        "415": [unsupported_media_type]
        "422": [idempotency_mismatch, invalid]
        "500": [internal]
        "503": [clock_skew, no_leader, not_initialised, not_ready, overloaded, shutting_down, superseded]
        "504": [outcome_unknown, timeout]
      parameters:
        - {$ref: "#/components/parameters/ContractID"}
        - {$ref: "#/components/parameters/IfMatch"}
        - {$ref: "#/components/parameters/DryRun"}
        - {$ref: "#/components/parameters/IdempotencyKey"}
        - {$ref: "#/components/parameters/Timeout"}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/ResponsibleChange"}
      responses:
        "200":
          description: The address.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
            Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
            Idempotency-Key: {$ref: "#/components/headers/Idempotency-Key"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Responsible"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/Conflict"}
        "412": {$ref: "#/components/responses/PreconditionFailed"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "415": {$ref: "#/components/responses/MediaType"}
        "422": {$ref: "#/components/responses/Unprocessable"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
    delete:
      operationId: resetResponsible
      tags: [notices]
      summary: Goes back to notifying the contract's own address (rule A6).
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "404": [contract_not_found]
        "409": [contract_ambiguous]
        "412": [changed_meanwhile]
        "422": [idempotency_mismatch, invalid]
        "500": [internal]
        "503": [clock_skew, no_leader, not_initialised, not_ready, overloaded, shutting_down, superseded]
        "504": [outcome_unknown, timeout]
      parameters:
        - {$ref: "#/components/parameters/ContractID"}
        - {$ref: "#/components/parameters/IfMatch"}
        - {$ref: "#/components/parameters/DryRun"}
        - {$ref: "#/components/parameters/IdempotencyKey"}
        - {$ref: "#/components/parameters/Timeout"}
      responses:
        "200":
          description: The address.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
            Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
            Idempotency-Key: {$ref: "#/components/headers/Idempotency-Key"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Responsible"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/Conflict"}
        "412": {$ref: "#/components/responses/PreconditionFailed"}
        "422": {$ref: "#/components/responses/Unprocessable"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
  /v1/notices:
    get:
      operationId: listNotices
      tags: [notices]
      summary: Lists notices, the oldest first (rule A6).
      description: If a limit stops people, there is one notice for each episode. The newest 10,000 notices are kept.
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "500": [internal]
        "503": [no_leader, not_initialised, not_ready, overloaded, shutting_down]
        "504": [index_timeout, timeout]
      parameters:
        - {$ref: "#/components/parameters/AfterNumber"}
        - {$ref: "#/components/parameters/Limit"}
        - {$ref: "#/components/parameters/Consistency"}
        - {$ref: "#/components/parameters/MinIndex"}
        - {$ref: "#/components/parameters/Timeout"}
      responses:
        "200":
          description: A page of notices.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Age-Ms: {$ref: "#/components/headers/Licet-Age-Ms"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/NoticeList"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
  /v1/notices/test:
    post:
      operationId: testNotice
      tags: [notices]
      summary: Sends a test notice to an address or a webhook.
      description: It takes the same way as all notices. listDeliveries with its number shows whether it has arrived.
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "404": [webhook_not_found]
        "413": [body_too_large]
        "415": [unsupported_media_type]
        "422": [idempotency_mismatch, invalid]
        "500": [internal]
        "503": [clock_skew, no_leader, not_initialised, not_ready, overloaded, shutting_down, superseded]
        "504": [outcome_unknown, timeout]
      parameters:
        - {$ref: "#/components/parameters/DryRun"}
        - {$ref: "#/components/parameters/IdempotencyKey"}
        - {$ref: "#/components/parameters/Timeout"}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/NoticeTest"}
      responses:
        "200":
          description: The notice.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
            Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
            Idempotency-Key: {$ref: "#/components/headers/Idempotency-Key"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Notice"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "415": {$ref: "#/components/responses/MediaType"}
        "422": {$ref: "#/components/responses/Unprocessable"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
  /v1/deliveries:
    get:
      operationId: listDeliveries
      tags: [notices]
      summary: Lists the deliveries of notices to their receivers, in order.
      description: Deliveries are kept as long as their notices. Those that were given up are `dead`.
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "500": [internal]
        "503": [no_leader, not_initialised, not_ready, overloaded, shutting_down]
        "504": [index_timeout, timeout]
      parameters:
        - {$ref: "#/components/parameters/AfterNumber"}
        - {$ref: "#/components/parameters/Limit"}
        - {$ref: "#/components/parameters/NoticeOfDelivery"}
        - {$ref: "#/components/parameters/StateOfDelivery"}
        - {$ref: "#/components/parameters/Consistency"}
        - {$ref: "#/components/parameters/MinIndex"}
        - {$ref: "#/components/parameters/Timeout"}
      responses:
        "200":
          description: A page of deliveries.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Age-Ms: {$ref: "#/components/headers/Licet-Age-Ms"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/DeliveryList"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
  /v1/deliveries/{delivery}/resend:
    post:
      operationId: resendDelivery
      tags: [notices]
      summary: Repeats a delivery at once, even if it was given up.
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "404": [delivery_not_found]
        "422": [idempotency_mismatch, invalid]
        "500": [internal]
        "503": [clock_skew, no_leader, not_initialised, not_ready, overloaded, shutting_down, superseded]
        "504": [outcome_unknown, timeout]
      parameters:
        - {$ref: "#/components/parameters/DeliveryID"}
        - {$ref: "#/components/parameters/DryRun"}
        - {$ref: "#/components/parameters/IdempotencyKey"}
        - {$ref: "#/components/parameters/Timeout"}
      responses:
        "200":
          description: The delivery.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
            Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
            Idempotency-Key: {$ref: "#/components/headers/Idempotency-Key"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Delivery"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "422": {$ref: "#/components/responses/Unprocessable"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
  /v1/webhooks:
    get:
      operationId: listWebhooks
      tags: [notices]
      summary: Lists the webhooks that get notices.
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "500": [internal]
        "503": [no_leader, not_initialised, not_ready, overloaded, shutting_down]
        "504": [index_timeout, timeout]
      parameters:
        - {$ref: "#/components/parameters/Consistency"}
        - {$ref: "#/components/parameters/MinIndex"}
        - {$ref: "#/components/parameters/Timeout"}
      responses:
        "200":
          description: All webhooks.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Age-Ms: {$ref: "#/components/headers/Licet-Age-Ms"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/WebhookList"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
  /v1/webhooks/{webhook}:
    put:
      operationId: putWebhook
      tags: [notices]
      summary: Makes or replaces a webhook.
      description: It gets notices in the format of Standard Webhooks, signed with the cluster's key (getKeys). See docs/notifications.md.
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "409": [webhook_limit_reached]
        "412": [changed_meanwhile]
        "413": [body_too_large]
        "415": [unsupported_media_type]
        "422": [idempotency_mismatch, invalid]
        "500": [internal]
        "503": [clock_skew, no_leader, not_initialised, not_ready, overloaded, shutting_down, superseded]
        "504": [outcome_unknown, timeout]
      parameters:
        - {$ref: "#/components/parameters/WebhookName"}
        - {$ref: "#/components/parameters/IfMatch"}
        - {$ref: "#/components/parameters/DryRun"}
        - {$ref: "#/components/parameters/IdempotencyKey"}
        - {$ref: "#/components/parameters/Timeout"}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/WebhookDefinition"}
      responses:
        "200":
          description: The webhook.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
            Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
            Idempotency-Key: {$ref: "#/components/headers/Idempotency-Key"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Webhook"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "409": {$ref: "#/components/responses/Conflict"}
        "412": {$ref: "#/components/responses/PreconditionFailed"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "415": {$ref: "#/components/responses/MediaType"}
        "422": {$ref: "#/components/responses/Unprocessable"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
    delete:
      operationId: deleteWebhook
      tags: [notices]
      summary: Removes a webhook.
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "404": [webhook_not_found]
        "412": [changed_meanwhile]
        "422": [idempotency_mismatch, invalid]
        "500": [internal]
        "503": [clock_skew, no_leader, not_initialised, not_ready, overloaded, shutting_down, superseded]
        "504": [outcome_unknown, timeout]
      parameters:
        - {$ref: "#/components/parameters/WebhookName"}
        - {$ref: "#/components/parameters/IfMatch"}
        - {$ref: "#/components/parameters/DryRun"}
        - {$ref: "#/components/parameters/IdempotencyKey"}
        - {$ref: "#/components/parameters/Timeout"}
      responses:
        "200":
          description: The webhook that was removed.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
            Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
            Idempotency-Key: {$ref: "#/components/headers/Idempotency-Key"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Webhook"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "412": {$ref: "#/components/responses/PreconditionFailed"}
        "422": {$ref: "#/components/responses/Unprocessable"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
  /v1/observations:
    post:
      operationId: observeServer
      tags: [observations]
      summary: Tells licet what another license server has at this moment (rules O1 to O7).
      description: Each feature has a watched pool, `SERVER.FEATURE`, which is made if need be. The server's other pools become stale, so send no features if it is down. `licet observe` makes this request from the output of lmstat or rlmstat.
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "409": [too_many_watched]
        "413": [body_too_large]
        "415": [unsupported_media_type]
        "422": [idempotency_mismatch, invalid]
        "500": [internal]
        "503": [clock_skew, no_leader, not_initialised, not_ready, overloaded, shutting_down, superseded]
        "504": [outcome_unknown, timeout]
      parameters:
        - {$ref: "#/components/parameters/DryRun"}
        - {$ref: "#/components/parameters/IdempotencyKey"}
        - {$ref: "#/components/parameters/Timeout"}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/Observation"}
      responses:
        "200":
          description: The observation is taken.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
            Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
            Idempotency-Key: {$ref: "#/components/headers/Idempotency-Key"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Observed"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "409": {$ref: "#/components/responses/Conflict"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "415": {$ref: "#/components/responses/MediaType"}
        "422": {$ref: "#/components/responses/Unprocessable"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
  /v1/search:
    get:
      operationId: find
      tags: [people]
      summary: Finds people, machines, pools and products by a part of their names.
      description: You find only what your role may read. People are found by their seats, their requests of the last 31 days, their accounts, and the lists of groups and pools. A person without a role finds themselves, and what they may use.
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "500": [internal]
        "503": [no_leader, not_initialised, not_ready, overloaded, shutting_down]
        "504": [index_timeout, timeout]
      parameters:
        - name: q
          in: query
          required: true
          description: Words that the name must all contain. Capitals and accents don't count.
          schema: {$ref: "#/components/schemas/Line"}
          example: ann
        - {$ref: "#/components/parameters/Consistency"}
        - {$ref: "#/components/parameters/MinIndex"}
        - {$ref: "#/components/parameters/Timeout"}
      responses:
        "200":
          description: What was found.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Age-Ms: {$ref: "#/components/headers/Licet-Age-Ms"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Found"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
  /v1/person:
    get:
      operationId: getPerson
      tags: [people]
      summary: Says what a person holds and waits for, what happened to them, and whether they would get a seat.
      description: Whoever may list leases may ask about anybody, within their own scope. Any person may ask about themselves. The events reach back 31 days. If you may not read the audit trail, those of other people also end at `pseudonym_days`.
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "500": [internal]
        "503": [no_leader, not_initialised, not_ready, overloaded, shutting_down]
        "504": [index_timeout, timeout]
      parameters:
        - name: name
          in: query
          required: true
          description: A login or an e-mail address.
          schema: {$ref: "#/components/schemas/Line"}
          example: ann@acme.example
        - name: product
          in: query
          description: Also answer for this product.
          schema: {$ref: "#/components/schemas/Name"}
        - {$ref: "#/components/parameters/BeforeRow"}
        - {$ref: "#/components/parameters/Consistency"}
        - {$ref: "#/components/parameters/MinIndex"}
        - {$ref: "#/components/parameters/Timeout"}
      responses:
        "200":
          description: The person. Somebody unknown has empty lists.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Age-Ms: {$ref: "#/components/headers/Licet-Age-Ms"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/PersonSummary"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
  /v1/pools:
    get:
      operationId: listPools
      tags: [pools]
      summary: Lists the pools, by name.
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "409": [contract_ambiguous]
        "500": [internal]
        "503": [no_leader, not_initialised, not_ready, overloaded, shutting_down]
        "504": [index_timeout, timeout]
      parameters:
        - {$ref: "#/components/parameters/PoolContractFilter"}
        - {$ref: "#/components/parameters/Search"}
        - {$ref: "#/components/parameters/OnlyFull"}
        - {$ref: "#/components/parameters/AfterPool"}
        - {$ref: "#/components/parameters/Limit"}
        - {$ref: "#/components/parameters/Consistency"}
        - {$ref: "#/components/parameters/MinIndex"}
        - {$ref: "#/components/parameters/Timeout"}
      responses:
        "200":
          description: A page of pools.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Age-Ms: {$ref: "#/components/headers/Licet-Age-Ms"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/PoolList"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "409": {$ref: "#/components/responses/Conflict"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
    post:
      operationId: createPool
      tags: [pools]
      summary: Creates a pool (rules P1 to P7).
      description: Fields that you leave out get their default values. With the contract `own:NAME`, where NAME is the pool's, the pool has the company's own seats of one product, and is active at once (rule V4).
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "404": [contract_not_found, group_not_found]
        "409": [contract_ambiguous, contract_ended, contract_exhausted, customer_differs, customer_limit_reached, pool_exists, pool_fixed, pool_name_taken, product_not_granted, share_exceeded, terms_exceeded]
        "413": [body_too_large]
        "415": [unsupported_media_type]
        "422": [idempotency_mismatch, invalid]
        "500": [internal]
        "503": [clock_skew, no_leader, not_initialised, not_ready, overloaded, shutting_down, superseded]
        "504": [outcome_unknown, timeout]
      parameters:
        - {$ref: "#/components/parameters/DryRun"}
        - {$ref: "#/components/parameters/IdempotencyKey"}
        - {$ref: "#/components/parameters/Timeout"}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/PoolDefinition"}
      responses:
        "200":
          description: What a dry run would create.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
            Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
            Idempotency-Key: {$ref: "#/components/headers/Idempotency-Key"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/PoolChange"}
        "201":
          description: The pool; it is inactive (rule P6).
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
            Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
            Idempotency-Key: {$ref: "#/components/headers/Idempotency-Key"}
            Location: {$ref: "#/components/headers/Location"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/PoolChange"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/Conflict"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "415": {$ref: "#/components/responses/MediaType"}
        "422": {$ref: "#/components/responses/Unprocessable"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
  /v1/pools/{pool}:
    get:
      operationId: getPool
      tags: [pools]
      summary: Returns a pool and its use.
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "404": [pool_not_found]
        "500": [internal]
        "503": [no_leader, not_initialised, not_ready, overloaded, shutting_down]
        "504": [index_timeout, timeout]
      parameters:
        - {$ref: "#/components/parameters/PoolName"}
        - {$ref: "#/components/parameters/Consistency"}
        - {$ref: "#/components/parameters/MinIndex"}
        - {$ref: "#/components/parameters/Timeout"}
      responses:
        "200":
          description: The pool.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Age-Ms: {$ref: "#/components/headers/Licet-Age-Ms"}
            ETag: {$ref: "#/components/headers/ETag"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Pool"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
    put:
      operationId: replacePool
      tags: [pools]
      summary: Replaces the definition of a pool (rules P1 to P7).
      description: Fields that you leave out go back to their default values, except `seats`. The pool stays active or inactive, and its leases stay. Tickets that it could never serve are dropped. A dry run also names users who have seats now but could not get them any more. With `If-Match`, the request is refused if the pool has changed since you read it (rule E4).
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "404": [contract_not_found, group_not_found, pool_not_found]
        "409": [borrow_not_returnable, contract_ambiguous, contract_ended, contract_exhausted, contract_in_use, contract_not_started, customer_differs, pool_exists, pool_fixed, product_not_granted, seat_name_in_use, share_exceeded, terms_exceeded, vendor_differs]
        "412": [pool_changed]
        "413": [body_too_large]
        "415": [unsupported_media_type]
        "422": [idempotency_mismatch, invalid]
        "500": [internal]
        "503": [clock_skew, no_leader, not_initialised, not_ready, overloaded, shutting_down, superseded]
        "504": [outcome_unknown, timeout]
      parameters:
        - {$ref: "#/components/parameters/PoolName"}
        - {$ref: "#/components/parameters/DryRun"}
        - {$ref: "#/components/parameters/IfMatch"}
        - {$ref: "#/components/parameters/IdempotencyKey"}
        - {$ref: "#/components/parameters/Timeout"}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/PoolDefinition"}
      responses:
        "200":
          description: The pool, and what the change affects.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
            Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
            Idempotency-Key: {$ref: "#/components/headers/Idempotency-Key"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/PoolChange"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/Conflict"}
        "412": {$ref: "#/components/responses/PreconditionFailed"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "415": {$ref: "#/components/responses/MediaType"}
        "422": {$ref: "#/components/responses/Unprocessable"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
    delete:
      operationId: deletePool
      tags: [pools]
      summary: Deletes a pool.
      description: A pool with seats in use or tickets waiting is deleted only with `force`, which ends them.
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "404": [pool_not_found]
        "409": [borrow_not_returnable, pool_fixed, pool_in_use]
        "422": [idempotency_mismatch, invalid]
        "500": [internal]
        "503": [clock_skew, no_leader, not_initialised, not_ready, overloaded, shutting_down, superseded]
        "504": [outcome_unknown, timeout]
      parameters:
        - {$ref: "#/components/parameters/PoolName"}
        - {$ref: "#/components/parameters/Force"}
        - {$ref: "#/components/parameters/DryRun"}
        - {$ref: "#/components/parameters/IdempotencyKey"}
        - {$ref: "#/components/parameters/Timeout"}
      responses:
        "200":
          description: The pool as it was, and what was ended.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
            Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
            Idempotency-Key: {$ref: "#/components/headers/Idempotency-Key"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/PoolChange"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/Conflict"}
        "422": {$ref: "#/components/responses/Unprocessable"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
  /v1/pools/{pool}/activate:
    post:
      operationId: activatePool
      tags: [pools]
      summary: Activates a pool (rule P6).
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "404": [pool_not_found]
        "422": [idempotency_mismatch, invalid]
        "500": [internal]
        "503": [clock_skew, no_leader, not_initialised, not_ready, overloaded, shutting_down, superseded]
        "504": [outcome_unknown, timeout]
      parameters:
        - {$ref: "#/components/parameters/PoolName"}
        - {$ref: "#/components/parameters/DryRun"}
        - {$ref: "#/components/parameters/IdempotencyKey"}
        - {$ref: "#/components/parameters/Timeout"}
      responses:
        "200":
          description: The pool.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
            Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
            Idempotency-Key: {$ref: "#/components/headers/Idempotency-Key"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/PoolChange"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "422": {$ref: "#/components/responses/Unprocessable"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
  /v1/pools/{pool}/deactivate:
    post:
      operationId: deactivatePool
      tags: [pools]
      summary: Stops new checkouts and offers of a pool (rule P6).
      description: Leases in use run on until check-in or expiry. Offers are withdrawn; their tickets keep their places.
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "404": [pool_not_found]
        "422": [idempotency_mismatch, invalid]
        "500": [internal]
        "503": [clock_skew, no_leader, not_initialised, not_ready, overloaded, shutting_down, superseded]
        "504": [outcome_unknown, timeout]
      parameters:
        - {$ref: "#/components/parameters/PoolName"}
        - {$ref: "#/components/parameters/DryRun"}
        - {$ref: "#/components/parameters/IdempotencyKey"}
        - {$ref: "#/components/parameters/Timeout"}
      responses:
        "200":
          description: The pool.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
            Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
            Idempotency-Key: {$ref: "#/components/headers/Idempotency-Key"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/PoolChange"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "422": {$ref: "#/components/responses/Unprocessable"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
  /v1/seat-moves:
    post:
      operationId: moveSeats
      tags: [pools]
      summary: Moves seats of a product between pools, all or none (rule P10).
      description: Leases stay. In a pool with several products, the others keep their numbers through caps. You need the right to change each of the pools.
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "404": [pool_not_found, product_not_in_pool]
        "409": [contract_exhausted, pool_fixed, share_exceeded]
        "412": [pool_changed]
        "413": [body_too_large]
        "415": [unsupported_media_type]
        "422": [idempotency_mismatch, invalid]
        "500": [internal]
        "503": [clock_skew, no_leader, not_initialised, not_ready, overloaded, shutting_down, superseded]
        "504": [outcome_unknown, timeout]
      parameters:
        - {$ref: "#/components/parameters/DryRun"}
        - {$ref: "#/components/parameters/IdempotencyKey"}
        - {$ref: "#/components/parameters/Timeout"}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/SeatMoves"}
      responses:
        "200":
          description: The pools as they are afterwards, those that gave first.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
            Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
            Idempotency-Key: {$ref: "#/components/headers/Idempotency-Key"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/PoolList"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/Conflict"}
        "412": {$ref: "#/components/responses/PreconditionFailed"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "415": {$ref: "#/components/responses/MediaType"}
        "422": {$ref: "#/components/responses/Unprocessable"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
  /v1/pools/{pool}/usage:
    get:
      operationId: getUsage
      tags: [pools]
      summary: Returns the high-water mark and the denials of each hour.
      description: You can ask for at most 1,000 hours. Hours before the pool was created, or too old to be kept (setting `usage_hours`), are left out.
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "404": [pool_not_found, product_not_in_pool]
        "500": [internal]
        "503": [no_leader, not_initialised, not_ready, overloaded, shutting_down]
        "504": [index_timeout, timeout]
      parameters:
        - {$ref: "#/components/parameters/PoolName"}
        - {$ref: "#/components/parameters/UsageProduct"}
        - {$ref: "#/components/parameters/From"}
        - {$ref: "#/components/parameters/To"}
        - {$ref: "#/components/parameters/Consistency"}
        - {$ref: "#/components/parameters/MinIndex"}
        - {$ref: "#/components/parameters/Timeout"}
      responses:
        "200":
          description: The hours, oldest first.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Age-Ms: {$ref: "#/components/headers/Licet-Age-Ms"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Usage"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
  /v1/pools/{pool}/projects:
    get:
      operationId: listProjects
      tags: [projects]
      summary: Lists the open projects of a pool, by name.
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "404": [pool_not_found]
        "500": [internal]
        "503": [no_leader, not_initialised, not_ready, overloaded, shutting_down]
        "504": [index_timeout, timeout]
      parameters:
        - {$ref: "#/components/parameters/PoolName"}
        - {$ref: "#/components/parameters/AfterProject"}
        - {$ref: "#/components/parameters/Limit"}
        - {$ref: "#/components/parameters/Consistency"}
        - {$ref: "#/components/parameters/MinIndex"}
        - {$ref: "#/components/parameters/Timeout"}
      responses:
        "200":
          description: A page of projects.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Age-Ms: {$ref: "#/components/headers/Licet-Age-Ms"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/ProjectList"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
  /v1/pools/{pool}/projects/convert:
    post:
      operationId: convertProject
      tags: [projects]
      summary: Switches an open project to a product of the other model (rule T5).
      description: The project swaps its token for one of the other product at once, or not at all. It can become mono only with at most one connection.
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden, not_holder, user_barred]
        "404": [lease_not_found, product_not_in_pool]
        "409": [cap_reached, count_above_limit, limit_reached, pool_full, pool_inactive, product_not_granted, project_not_allowed, project_open_as_mono, project_open_as_team, project_shared, quantity_reached, queue_ahead, release_not_covered, seats_reserved]
        "410": [lease_ended]
        "413": [body_too_large]
        "415": [unsupported_media_type]
        "422": [idempotency_mismatch, invalid]
        "500": [internal]
        "503": [clock_skew, no_leader, not_initialised, not_ready, overloaded, shutting_down, superseded]
        "504": [outcome_unknown, timeout]
      parameters:
        - {$ref: "#/components/parameters/PoolName"}
        - {$ref: "#/components/parameters/DryRun"}
        - {$ref: "#/components/parameters/IdempotencyKey"}
        - {$ref: "#/components/parameters/Prove"}
        - {$ref: "#/components/parameters/ProofVersion"}
        - {$ref: "#/components/parameters/Seen"}
        - {$ref: "#/components/parameters/Timeout"}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/Conversion"}
      responses:
        "200":
          description: The project.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
            Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
            Idempotency-Key: {$ref: "#/components/headers/Idempotency-Key"}
            Licet-Proof: {$ref: "#/components/headers/Licet-Proof"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Project"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/Conflict"}
        "410": {$ref: "#/components/responses/Gone"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "415": {$ref: "#/components/responses/MediaType"}
        "422": {$ref: "#/components/responses/Unprocessable"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
  /v1/me/tickets/{ticket}:
    delete:
      operationId: leaveMyTicket
      tags: [queue]
      summary: Gives up a ticket of your own without its handle.
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "404": [ticket_not_found]
        "422": [idempotency_mismatch, invalid]
        "500": [internal]
        "503": [clock_skew, no_leader, not_initialised, not_ready, overloaded, shutting_down, superseded]
        "504": [outcome_unknown, timeout]
      parameters:
        - {$ref: "#/components/parameters/TicketID"}
        - {$ref: "#/components/parameters/DryRun"}
        - {$ref: "#/components/parameters/IdempotencyKey"}
        - {$ref: "#/components/parameters/Timeout"}
      responses:
        "200":
          description: It has ended.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
            Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
            Idempotency-Key: {$ref: "#/components/headers/Idempotency-Key"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/TicketLeft"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "422": {$ref: "#/components/responses/Unprocessable"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
  /v1/pools/{pool}/tickets:
    get:
      operationId: listTickets
      tags: [queue]
      summary: Lists the tickets of a pool in the order of the queue, including those with an offer.
      description: The pages follow the tickets' numbers, so a ticket with a head start moves forward only within its page.
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "404": [pool_not_found]
        "500": [internal]
        "503": [no_leader, not_initialised, not_ready, overloaded, shutting_down]
        "504": [index_timeout, timeout]
      parameters:
        - {$ref: "#/components/parameters/PoolName"}
        - {$ref: "#/components/parameters/AfterTicket"}
        - {$ref: "#/components/parameters/Limit"}
        - {$ref: "#/components/parameters/Consistency"}
        - {$ref: "#/components/parameters/MinIndex"}
        - {$ref: "#/components/parameters/Timeout"}
      responses:
        "200":
          description: A page of tickets.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Age-Ms: {$ref: "#/components/headers/Licet-Age-Ms"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/TicketList"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
  /v1/tickets/{ticket}:
    get:
      operationId: getTicket
      tags: [queue]
      summary: Returns a ticket, or waits until it changes (rule Q3).
      description: With `wait`, the node answers as soon as seats are offered, or when the number ahead has changed (after one second at the earliest), or when that many seconds are over. By default, 1,000 requests can wait on a node, 250 of them from one token or address; others get `overloaded`. Waiting does not keep the ticket; see keepTicket.
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "404": [ticket_not_found]
        "410": [ticket_gone]
        "500": [internal]
        "503": [no_leader, not_initialised, not_ready, overloaded, shutting_down]
        "504": [index_timeout, timeout]
      parameters:
        - {$ref: "#/components/parameters/TicketID"}
        - {$ref: "#/components/parameters/Wait"}
        - name: Licet-Handle
          in: header
          description: The secret handle. A client's token without a user needs it to read a lease, and to see whose a ticket is.
          schema: {type: string, minLength: 1, maxLength: 128, pattern: "^[A-Za-z0-9_-]+$"}
        - {$ref: "#/components/parameters/Consistency"}
        - {$ref: "#/components/parameters/MinIndex"}
        - {$ref: "#/components/parameters/Timeout"}
      responses:
        "200":
          description: The ticket, without its handle.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Age-Ms: {$ref: "#/components/headers/Licet-Age-Ms"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Ticket"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "410": {$ref: "#/components/responses/Gone"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
  /v1/tickets/{ticket}/keep:
    post:
      operationId: keepTicket
      tags: [queue]
      summary: Keeps a ticket whose holder still waits (rule Q3).
      description: A ticket that nobody keeps is dropped when its time is up. This does not extend an offer.
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden, not_ticket_holder]
        "404": [ticket_not_found]
        "410": [ticket_gone]
        "413": [body_too_large]
        "415": [unsupported_media_type]
        "422": [idempotency_mismatch, invalid]
        "500": [internal]
        "503": [clock_skew, no_leader, not_initialised, not_ready, overloaded, shutting_down, superseded]
        "504": [outcome_unknown, timeout]
      parameters:
        - {$ref: "#/components/parameters/TicketID"}
        - {$ref: "#/components/parameters/DryRun"}
        - {$ref: "#/components/parameters/IdempotencyKey"}
        - {$ref: "#/components/parameters/Timeout"}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/Held"}
      responses:
        "200":
          description: The ticket.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
            Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
            Idempotency-Key: {$ref: "#/components/headers/Idempotency-Key"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Ticket"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "410": {$ref: "#/components/responses/Gone"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "415": {$ref: "#/components/responses/MediaType"}
        "422": {$ref: "#/components/responses/Unprocessable"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
  /v1/tickets/{ticket}/claim:
    post:
      operationId: claimOffer
      tags: [queue]
      summary: Turns a ticket's offer into a lease (rule Q2).
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden, not_ticket_holder]
        "404": [ticket_not_found]
        "409": [client_limit_reached, customer_limit_reached, limit_reached, not_offered, project_busy, project_open_as_mono, project_open_as_team]
        "410": [ticket_gone]
        "413": [body_too_large]
        "415": [unsupported_media_type]
        "422": [idempotency_mismatch, invalid]
        "500": [internal]
        "503": [clock_skew, no_leader, not_initialised, not_ready, overloaded, shutting_down, superseded]
        "504": [outcome_unknown, timeout]
      parameters:
        - {$ref: "#/components/parameters/TicketID"}
        - {$ref: "#/components/parameters/DryRun"}
        - {$ref: "#/components/parameters/IdempotencyKey"}
        - {$ref: "#/components/parameters/Prove"}
        - {$ref: "#/components/parameters/ProofVersion"}
        - {$ref: "#/components/parameters/Seen"}
        - {$ref: "#/components/parameters/RideOut"}
        - {$ref: "#/components/parameters/Timeout"}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/Held"}
      responses:
        "200":
          description: What a dry run would grant.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
            Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
            Idempotency-Key: {$ref: "#/components/headers/Idempotency-Key"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/CheckoutDone"}
        "201":
          description: The lease, with the ticket's handle.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
            Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
            Idempotency-Key: {$ref: "#/components/headers/Idempotency-Key"}
            Licet-Proof: {$ref: "#/components/headers/Licet-Proof"}
            Location: {$ref: "#/components/headers/Location"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/CheckoutDone"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/Conflict"}
        "410": {$ref: "#/components/responses/Gone"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "415": {$ref: "#/components/responses/MediaType"}
        "422": {$ref: "#/components/responses/Unprocessable"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
  /v1/tickets/{ticket}/leave:
    post:
      operationId: leaveQueue
      tags: [queue]
      summary: Gives up a ticket, or declines its offer (rule Q2).
      description: If the ticket is already gone, that is no error; the answer says so.
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden, not_ticket_holder]
        "404": [ticket_not_found]
        "413": [body_too_large]
        "415": [unsupported_media_type]
        "422": [idempotency_mismatch, invalid]
        "500": [internal]
        "503": [clock_skew, no_leader, not_initialised, not_ready, overloaded, shutting_down, superseded]
        "504": [outcome_unknown, timeout]
      parameters:
        - {$ref: "#/components/parameters/TicketID"}
        - {$ref: "#/components/parameters/DryRun"}
        - {$ref: "#/components/parameters/IdempotencyKey"}
        - {$ref: "#/components/parameters/Timeout"}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/Held"}
      responses:
        "200":
          description: It is gone.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
            Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
            Idempotency-Key: {$ref: "#/components/headers/Idempotency-Key"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/TicketLeft"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "415": {$ref: "#/components/responses/MediaType"}
        "422": {$ref: "#/components/responses/Unprocessable"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
  /v1/requests:
    get:
      operationId: listRequests
      tags: [requests]
      summary: Lists license requests, the oldest first (rule A7).
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "409": [contract_ambiguous]
        "500": [internal]
        "503": [no_leader, not_initialised, not_ready, overloaded, shutting_down]
        "504": [index_timeout, timeout]
      parameters:
        - {$ref: "#/components/parameters/LicenseRequestFilter"}
        - {$ref: "#/components/parameters/AfterNumber"}
        - {$ref: "#/components/parameters/Limit"}
        - {$ref: "#/components/parameters/Consistency"}
        - {$ref: "#/components/parameters/MinIndex"}
        - {$ref: "#/components/parameters/Timeout"}
      responses:
        "200":
          description: A page of requests.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Age-Ms: {$ref: "#/components/headers/Licet-Age-Ms"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/LicenseRequestList"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "409": {$ref: "#/components/responses/Conflict"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
    post:
      operationId: openRequest
      tags: [requests]
      summary: Asks the vendor for more seats, or to move seats between areas (rule A7).
      description: The request stays open until a contract revision names it in its `answers`, or until it is rejected or withdrawn.
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "404": [contract_not_found]
        "409": [contract_ambiguous, request_limit_reached, request_too_large, request_too_small]
        "413": [body_too_large]
        "415": [unsupported_media_type]
        "422": [idempotency_mismatch, invalid]
        "500": [internal]
        "503": [clock_skew, no_leader, not_initialised, not_ready, overloaded, shutting_down, superseded]
        "504": [outcome_unknown, timeout]
      parameters:
        - {$ref: "#/components/parameters/DryRun"}
        - {$ref: "#/components/parameters/IdempotencyKey"}
        - {$ref: "#/components/parameters/Timeout"}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/LicenseRequestOpening"}
      responses:
        "200":
          description: What a dry run would create.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
            Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
            Idempotency-Key: {$ref: "#/components/headers/Idempotency-Key"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/LicenseRequest"}
        "201":
          description: The request.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
            Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
            Idempotency-Key: {$ref: "#/components/headers/Idempotency-Key"}
            Location: {$ref: "#/components/headers/Location"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/LicenseRequest"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/Conflict"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "415": {$ref: "#/components/responses/MediaType"}
        "422": {$ref: "#/components/responses/Unprocessable"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
  /v1/requests/{request}:
    get:
      operationId: getRequest
      tags: [requests]
      summary: Returns a license request.
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "404": [request_not_found]
        "500": [internal]
        "503": [no_leader, not_initialised, not_ready, overloaded, shutting_down]
        "504": [index_timeout, timeout]
      parameters:
        - {$ref: "#/components/parameters/LicenseRequestID"}
        - {$ref: "#/components/parameters/Consistency"}
        - {$ref: "#/components/parameters/MinIndex"}
        - {$ref: "#/components/parameters/Timeout"}
      responses:
        "200":
          description: The request.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Age-Ms: {$ref: "#/components/headers/Licet-Age-Ms"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/LicenseRequest"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
  /v1/requests/{request}/close:
    post:
      operationId: closeRequest
      tags: [requests]
      summary: Rejects or withdraws an open license request (rule A7).
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "404": [request_not_found]
        "409": [request_closed]
        "413": [body_too_large]
        "415": [unsupported_media_type]
        "422": [idempotency_mismatch, invalid]
        "500": [internal]
        "503": [clock_skew, no_leader, not_initialised, not_ready, overloaded, shutting_down, superseded]
        "504": [outcome_unknown, timeout]
      parameters:
        - {$ref: "#/components/parameters/LicenseRequestID"}
        - {$ref: "#/components/parameters/DryRun"}
        - {$ref: "#/components/parameters/IdempotencyKey"}
        - {$ref: "#/components/parameters/Timeout"}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/LicenseRequestClosing"}
      responses:
        "200":
          description: The request.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
            Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
            Idempotency-Key: {$ref: "#/components/headers/Idempotency-Key"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/LicenseRequest"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/Conflict"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "415": {$ref: "#/components/responses/MediaType"}
        "422": {$ref: "#/components/responses/Unprocessable"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
  /v1/settings:
    get:
      operationId: getSettings
      tags: [settings]
      summary: Returns the replicated settings.
      description: Their revision is only in `ETag`, so that you can send the body back with a change.
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "500": [internal]
        "503": [no_leader, not_initialised, not_ready, overloaded, shutting_down]
        "504": [index_timeout, timeout]
      parameters:
        - {$ref: "#/components/parameters/Consistency"}
        - {$ref: "#/components/parameters/MinIndex"}
        - {$ref: "#/components/parameters/Timeout"}
      responses:
        "200":
          description: The settings.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Age-Ms: {$ref: "#/components/headers/Licet-Age-Ms"}
            ETag: {$ref: "#/components/headers/ETag"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Settings"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
    patch:
      operationId: updateSettings
      tags: [settings]
      summary: Changes the replicated settings that you name.
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "412": [changed_meanwhile]
        "413": [body_too_large]
        "415": [unsupported_media_type]
        "422": [idempotency_mismatch, invalid]
        "500": [internal]
        "503": [clock_skew, no_leader, not_initialised, not_ready, overloaded, shutting_down, superseded]
        "504": [outcome_unknown, timeout]
      parameters:
        - {$ref: "#/components/parameters/IfMatch"}
        - {$ref: "#/components/parameters/DryRun"}
        - {$ref: "#/components/parameters/IdempotencyKey"}
        - {$ref: "#/components/parameters/Timeout"}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/SettingsChange"}
      responses:
        "200":
          description: The settings.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
            Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
            Idempotency-Key: {$ref: "#/components/headers/Idempotency-Key"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Settings"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "412": {$ref: "#/components/responses/PreconditionFailed"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "415": {$ref: "#/components/responses/MediaType"}
        "422": {$ref: "#/components/responses/Unprocessable"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
  /v1/prices:
    get:
      operationId: listPrices
      tags: [settings]
      summary: Lists what a seat of each product costs for a year.
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "500": [internal]
        "503": [no_leader, not_initialised, not_ready, overloaded, shutting_down]
        "504": [index_timeout, timeout]
      parameters:
        - {$ref: "#/components/parameters/Consistency"}
        - {$ref: "#/components/parameters/MinIndex"}
        - {$ref: "#/components/parameters/Timeout"}
      responses:
        "200":
          description: The prices that were noted.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Age-Ms: {$ref: "#/components/headers/Licet-Age-Ms"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/PriceList"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
  /v1/prices/{product}:
    put:
      operationId: putPrice
      tags: [settings]
      summary: Notes what a seat of a product costs for a year, for the amounts in reports.
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "404": [no_pool]
        "409": [product_ambiguous]
        "413": [body_too_large]
        "415": [unsupported_media_type]
        "422": [idempotency_mismatch, invalid]
        "500": [internal]
        "501": [unsupported]
        "503": [clock_skew, no_leader, not_initialised, not_ready, overloaded, shutting_down, superseded]
        "504": [outcome_unknown, timeout]
      parameters:
        - name: product
          in: path
          required: true
          description: The product. If it takes units, name the one that grants them.
          schema: {$ref: "#/components/schemas/Name"}
          example: cad
        - {$ref: "#/components/parameters/DryRun"}
        - {$ref: "#/components/parameters/IdempotencyKey"}
        - {$ref: "#/components/parameters/Timeout"}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/PriceChange"}
      responses:
        "200":
          description: The price.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
            Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
            Idempotency-Key: {$ref: "#/components/headers/Idempotency-Key"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Price"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/Conflict"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "415": {$ref: "#/components/responses/MediaType"}
        "422": {$ref: "#/components/responses/Unprocessable"}
        "500": {$ref: "#/components/responses/Internal"}
        "501": {$ref: "#/components/responses/Unsupported"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
  /v1/sites/{site}/dark:
    post:
      operationId: declareDark
      tags: [sites]
      summary: Frees the seats that wait for a site which has lost power (rule S5).
      description: Use it only if no program runs at the site. Its nodes don't learn of it while they are cut off, so seats could be in use twice. The vendor's page of usage counts the seats. It is refused if the site's node answers the node that you ask.
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "409": [nothing_anchored, site_answers]
        "422": [idempotency_mismatch, invalid]
        "500": [internal]
        "501": [unsupported]
        "503": [clock_skew, no_leader, not_initialised, not_ready, overloaded, shutting_down, superseded]
        "504": [outcome_unknown, timeout]
      parameters:
        - name: site
          in: path
          required: true
          description: The site, or the id of a node that has none.
          schema: {$ref: "#/components/schemas/Name"}
          example: lyon
        - {$ref: "#/components/parameters/DryRun"}
        - {$ref: "#/components/parameters/IdempotencyKey"}
        - {$ref: "#/components/parameters/Timeout"}
      responses:
        "200":
          description: What was freed.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
            Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
            Idempotency-Key: {$ref: "#/components/headers/Idempotency-Key"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/DarkSite"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "409": {$ref: "#/components/responses/Conflict"}
        "422": {$ref: "#/components/responses/Unprocessable"}
        "500": {$ref: "#/components/responses/Internal"}
        "501": {$ref: "#/components/responses/Unsupported"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
  /v1/cluster/exposure:
    get:
      operationId: getExposure
      tags: [sites]
      summary: Counts the seats that would end if their holder's site were cut off (rule S6).
      description: It reads all leases. Borrows and lingering seats need no renewals, and are left out.
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "500": [internal]
        "503": [no_leader, not_initialised, not_ready, overloaded, shutting_down]
        "504": [index_timeout, timeout]
      parameters:
        - {$ref: "#/components/parameters/Consistency"}
        - {$ref: "#/components/parameters/MinIndex"}
        - {$ref: "#/components/parameters/Timeout"}
      responses:
        "200":
          description: The seats in use.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Age-Ms: {$ref: "#/components/headers/Licet-Age-Ms"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Exposure"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
  /v1/tokens:
    get:
      operationId: listTokens
      tags: [tokens]
      summary: Lists the API tokens, by number.
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "500": [internal]
        "503": [no_leader, not_initialised, not_ready, overloaded, shutting_down]
        "504": [index_timeout, timeout]
      parameters:
        - {$ref: "#/components/parameters/AfterToken"}
        - {$ref: "#/components/parameters/Limit"}
        - {$ref: "#/components/parameters/OfCustomer"}
        - name: revoked
          in: query
          description: List revoked tokens instead.
          schema: {type: boolean, default: false}
        - {$ref: "#/components/parameters/Consistency"}
        - {$ref: "#/components/parameters/MinIndex"}
        - {$ref: "#/components/parameters/Timeout"}
      responses:
        "200":
          description: A page of tokens, without their secrets.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Age-Ms: {$ref: "#/components/headers/Licet-Age-Ms"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/TokenList"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
    post:
      operationId: createToken
      tags: [tokens]
      summary: Makes an API token.
      description: The cluster keeps only a hash of the secret. If you repeat the request with the same `Idempotency-Key`, you get the same secret as long as the cluster remembers the request. Never use that key again for another token.
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "404": [instance_not_found, pool_not_found, vendor_not_found]
        "409": [customer_limit_reached, person_has_role, token_expired, token_limit_reached, vendor_needed, vendor_removed]
        "410": [instance_removed]
        "413": [body_too_large]
        "415": [unsupported_media_type]
        "422": [idempotency_mismatch, invalid]
        "500": [internal]
        "503": [clock_skew, no_leader, not_initialised, not_ready, overloaded, shutting_down, superseded]
        "504": [outcome_unknown, timeout]
      parameters:
        - {$ref: "#/components/parameters/DryRun"}
        - {$ref: "#/components/parameters/IdempotencyKey"}
        - {$ref: "#/components/parameters/Timeout"}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/TokenCreation"}
      responses:
        "200":
          description: What a dry run would make, without `token`.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
            Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
            Idempotency-Key: {$ref: "#/components/headers/Idempotency-Key"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Token"}
        "201":
          description: The token. Only this answer shows its secret.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
            Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
            Idempotency-Key: {$ref: "#/components/headers/Idempotency-Key"}
            Location: {$ref: "#/components/headers/Location"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Token"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/Conflict"}
        "410": {$ref: "#/components/responses/Gone"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "415": {$ref: "#/components/responses/MediaType"}
        "422": {$ref: "#/components/responses/Unprocessable"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
  /v1/tokens/bootstrap:
    post:
      operationId: bootstrapTokens
      tags: [tokens]
      summary: Makes the first operator's token, once.
      description: You need the token in a node's configuration or an operator's certificate. The request is refused once there is an operator's token that never expires. From then on, there is always at least one.
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "409": [already_bootstrapped, token_limit_reached]
        "413": [body_too_large]
        "415": [unsupported_media_type]
        "422": [idempotency_mismatch, invalid]
        "500": [internal]
        "503": [clock_skew, no_leader, not_initialised, not_ready, overloaded, shutting_down, superseded]
        "504": [outcome_unknown, timeout]
      parameters:
        - {$ref: "#/components/parameters/DryRun"}
        - {$ref: "#/components/parameters/IdempotencyKey"}
        - {$ref: "#/components/parameters/Timeout"}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/TokenBootstrap"}
      responses:
        "200":
          description: What a dry run would make, without `token`.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
            Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
            Idempotency-Key: {$ref: "#/components/headers/Idempotency-Key"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Token"}
        "201":
          description: The token. Only this answer shows its secret.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
            Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
            Idempotency-Key: {$ref: "#/components/headers/Idempotency-Key"}
            Location: {$ref: "#/components/headers/Location"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Token"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "409": {$ref: "#/components/responses/Conflict"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "415": {$ref: "#/components/responses/MediaType"}
        "422": {$ref: "#/components/responses/Unprocessable"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
  /v1/tokens/self:
    get:
      operationId: getPrincipal
      tags: [tokens]
      summary: Shows who you are to the cluster, and what you may do.
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "500": [internal]
        "503": [no_leader, not_initialised, not_ready, overloaded, shutting_down]
        "504": [index_timeout, timeout]
      parameters:
        - {$ref: "#/components/parameters/Consistency"}
        - {$ref: "#/components/parameters/MinIndex"}
        - {$ref: "#/components/parameters/Timeout"}
      responses:
        "200":
          description: Your name, role and scope.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Age-Ms: {$ref: "#/components/headers/Licet-Age-Ms"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Principal"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
  /v1/tokens/{token}:
    get:
      operationId: getToken
      tags: [tokens]
      summary: Returns a token, without its secret.
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "404": [token_not_found]
        "500": [internal]
        "503": [no_leader, not_initialised, not_ready, overloaded, shutting_down]
        "504": [index_timeout, timeout]
      parameters:
        - {$ref: "#/components/parameters/TokenID"}
        - {$ref: "#/components/parameters/Consistency"}
        - {$ref: "#/components/parameters/MinIndex"}
        - {$ref: "#/components/parameters/Timeout"}
      responses:
        "200":
          description: The token.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Age-Ms: {$ref: "#/components/headers/Licet-Age-Ms"}
            ETag: {$ref: "#/components/headers/ETag"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Token"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
    delete:
      operationId: revokeToken
      tags: [tokens]
      summary: Revokes a token.
      description: A node refuses the token as soon as it learns of this, within a heartbeat if it is in touch with the leader. One operator's token that never expires always stays.
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "404": [token_not_found]
        "409": [last_operator_token]
        "422": [idempotency_mismatch, invalid]
        "500": [internal]
        "503": [clock_skew, no_leader, not_initialised, not_ready, overloaded, shutting_down, superseded]
        "504": [outcome_unknown, timeout]
      parameters:
        - {$ref: "#/components/parameters/TokenID"}
        - {$ref: "#/components/parameters/DryRun"}
        - {$ref: "#/components/parameters/IdempotencyKey"}
        - {$ref: "#/components/parameters/Timeout"}
      responses:
        "200":
          description: The token that was revoked.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
            Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
            Idempotency-Key: {$ref: "#/components/headers/Idempotency-Key"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Token"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/Conflict"}
        "422": {$ref: "#/components/responses/Unprocessable"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
    patch:
      operationId: limitToken
      tags: [tokens]
      summary: Changes the pools or limits of a client's token, which keeps its secret.
      description: What the token holds beyond a new limit stays. What it took while it had no limit does not count. It can no longer renew leases in a pool that it loses.
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "404": [pool_not_found, token_not_found, vendor_not_found]
        "409": [vendor_removed]
        "412": [changed_meanwhile]
        "413": [body_too_large]
        "415": [unsupported_media_type]
        "422": [idempotency_mismatch, invalid]
        "500": [internal]
        "503": [clock_skew, no_leader, not_initialised, not_ready, overloaded, shutting_down, superseded]
        "504": [outcome_unknown, timeout]
      parameters:
        - {$ref: "#/components/parameters/TokenID"}
        - {$ref: "#/components/parameters/IfMatch"}
        - {$ref: "#/components/parameters/DryRun"}
        - {$ref: "#/components/parameters/IdempotencyKey"}
        - {$ref: "#/components/parameters/Timeout"}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/TokenLimits"}
      responses:
        "200":
          description: The token.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
            Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
            Idempotency-Key: {$ref: "#/components/headers/Idempotency-Key"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Token"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/Conflict"}
        "412": {$ref: "#/components/responses/PreconditionFailed"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "415": {$ref: "#/components/responses/MediaType"}
        "422": {$ref: "#/components/responses/Unprocessable"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
  /v1/vendors:
    get:
      operationId: listVendors
      tags: [vendors]
      summary: Lists the vendors, including removed ones.
      description: The role vendor sees only itself.
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "500": [internal]
        "503": [no_leader, not_initialised, not_ready, overloaded, shutting_down]
        "504": [index_timeout, timeout]
      parameters:
        - {$ref: "#/components/parameters/Consistency"}
        - {$ref: "#/components/parameters/MinIndex"}
        - {$ref: "#/components/parameters/Timeout"}
      responses:
        "200":
          description: The vendors.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Age-Ms: {$ref: "#/components/headers/Licet-Age-Ms"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/VendorList"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
    post:
      operationId: admitVendor
      tags: [vendors]
      summary: Admits a vendor (rule V1).
      description: From then on only the vendor changes its keys. Admitting it again changes nothing. A removed vendor comes back with the keys and contracts that it had.
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "409": [vendor_exists, vendor_key_taken, vendor_limit_reached]
        "413": [body_too_large]
        "415": [unsupported_media_type]
        "422": [idempotency_mismatch, invalid]
        "500": [internal]
        "503": [clock_skew, no_leader, not_initialised, not_ready, overloaded, shutting_down, superseded]
        "504": [outcome_unknown, timeout]
      parameters:
        - {$ref: "#/components/parameters/DryRun"}
        - {$ref: "#/components/parameters/IdempotencyKey"}
        - {$ref: "#/components/parameters/Timeout"}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/VendorAdmission"}
      responses:
        "200":
          description: The vendor.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
            Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
            Idempotency-Key: {$ref: "#/components/headers/Idempotency-Key"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Vendor"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "409": {$ref: "#/components/responses/Conflict"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "415": {$ref: "#/components/responses/MediaType"}
        "422": {$ref: "#/components/responses/Unprocessable"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
  /v1/vendors/{vendor}:
    patch:
      operationId: renameVendor
      tags: [vendors]
      summary: Gives the cluster's first vendor a name.
      description: The name `first` keeps working.
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "404": [vendor_not_found]
        "409": [vendor_exists, vendor_name_fixed, vendor_removed]
        "412": [changed_meanwhile]
        "413": [body_too_large]
        "415": [unsupported_media_type]
        "422": [idempotency_mismatch, invalid]
        "500": [internal]
        "503": [clock_skew, no_leader, not_initialised, not_ready, overloaded, shutting_down, superseded]
        "504": [outcome_unknown, timeout]
      parameters:
        - {$ref: "#/components/parameters/VendorName"}
        - {$ref: "#/components/parameters/IfMatch"}
        - {$ref: "#/components/parameters/DryRun"}
        - {$ref: "#/components/parameters/IdempotencyKey"}
        - {$ref: "#/components/parameters/Timeout"}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/VendorRenaming"}
      responses:
        "200":
          description: The vendor.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
            Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
            Idempotency-Key: {$ref: "#/components/headers/Idempotency-Key"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Vendor"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/Conflict"}
        "412": {$ref: "#/components/responses/PreconditionFailed"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "415": {$ref: "#/components/responses/MediaType"}
        "422": {$ref: "#/components/responses/Unprocessable"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
    delete:
      operationId: removeVendor
      tags: [vendors]
      summary: Parts with a vendor that has no pools and instances (rule V3).
      description: Its tokens are revoked, and its license requests and shares are deleted. Its contracts leave all lists; only their pages of usage can still be read.
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "404": [vendor_not_found]
        "409": [vendor_in_use, vendor_removed]
        "422": [idempotency_mismatch, invalid]
        "500": [internal]
        "503": [clock_skew, no_leader, not_initialised, not_ready, overloaded, shutting_down, superseded]
        "504": [outcome_unknown, timeout]
      parameters:
        - {$ref: "#/components/parameters/VendorName"}
        - {$ref: "#/components/parameters/DryRun"}
        - {$ref: "#/components/parameters/IdempotencyKey"}
        - {$ref: "#/components/parameters/Timeout"}
      responses:
        "200":
          description: The vendor.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
            Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
            Idempotency-Key: {$ref: "#/components/headers/Idempotency-Key"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Vendor"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/Conflict"}
        "422": {$ref: "#/components/responses/Unprocessable"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
components:
  securitySchemes:
    bearer: {type: http, scheme: bearer, description: "An API token, or one from the node's configuration or an OpenID Connect issuer. A license key opens a few routes of its instance (docs/roles.md)."}
  parameters:
    BlockMissing:
      name: block_missing
      in: query
      description: In each area that the list names, blocks the active and dormant accounts that are not listed. If they are more than this number, nothing is changed (`too_many_missing`). They stay blocked with reason `directory` until a sync lists them again.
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
      description: The column with the accounts' states, or `none`. As `COLUMN=VALUE,VALUE` it also names the values of active accounts; all others are blocked. Without it, licet chooses.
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
      schema: {$ref: "#/components/schemas/Name"}
    EmptiedAreas:
      name: areas
      in: query
      description: Further areas, separated by commas, in which the directory has nobody active any more. `block_missing` applies to them too, and the list can then be empty.
      schema: {type: string, minLength: 1, maxLength: 4159}
      example: extranet,support
    AccountName:
      name: account
      in: path
      required: true
      description: The account's name, in any spelling (rule N1).
      schema: {$ref: "#/components/schemas/AccountName"}
      example: ann@acme.example
    AfterAccount:
      name: after
      in: query
      description: Lists the accounts after this name; use `next` of the previous page.
      schema: {$ref: "#/components/schemas/AccountName"}
    Staging:
      name: staging
      in: path
      required: true
      description: Your name for the list.
      schema: {$ref: "#/components/schemas/Name"}
      example: nightly-1742
    Part:
      name: part
      in: path
      required: true
      description: The number of the part, from 1.
      schema: {type: integer, format: uint32, minimum: 1, maximum: 1000}
      example: 1
    AfterRow:
      name: after
      in: query
      description: Lists the rows after this one; use `next` of the previous page. Not together with `before`.
      schema: {type: integer, format: uint64, minimum: 0, maximum: 9007199254740991}
    LastEventID:
      name: Last-Event-ID
      in: header
      description: The id of the last event that you got; the stream continues after it. It overrides `after`, so that a browser can repeat the URL.
      schema: {type: integer, format: uint64, minimum: 0, maximum: 9007199254740991}
    AfterEvent:
      name: after
      in: query
      description: The same as `Last-Event-ID`, for clients that can't set headers. 0 begins with the first event ever.
      schema: {type: integer, format: uint64, minimum: 0, maximum: 9007199254740991}
    EventPool:
      name: pool
      in: query
      description: Sends only events of this pool, its leases and its tickets. Rows of earlier versions name a lease that ends by its number alone, so after a break you may also get ends of other pools' leases.
      schema: {$ref: "#/components/schemas/Name"}
    EventUser:
      name: user
      in: query
      description: Sends only events about this user's seats, with the same exception.
      schema: {$ref: "#/components/schemas/Line"}
    EventTicket:
      name: ticket
      in: query
      description: Sends only events about this ticket.
      schema: {type: integer, format: uint64, minimum: 1, maximum: 9007199254740991}
    BeforeRow:
      name: before
      in: query
      description: Lists the rows before this one; use `previous` of the page that you have. Not together with `after`.
      schema: {type: integer, format: uint64, minimum: 1, maximum: 9007199254740991}
    ActorFilter:
      name: actor
      in: query
      description: Lists the writes of this actor only.
      schema: {$ref: "#/components/schemas/Line"}
    KindFilter:
      name: kind
      in: query
      description: Lists the writes of this kind only.
      schema: {type: string, pattern: "^[a-z][a-z_]*$", maxLength: 64}
      example: create_instance
    OutcomeFilter:
      name: outcome
      in: query
      description: Lists the writes with this outcome only, `ok`, `refused` for any refusal, or the code of one.
      schema: {type: string, pattern: "^[a-z][a-z_]*$", maxLength: 64}
      example: contract_exhausted
    WholeRow:
      name: row
      in: query
      description: Also returns `row`. A page then ends after 4 MiB of rows.
      schema:
        type: string
        enum: ["false", "true"]
        default: "false"
    RequestFilter:
      name: request_id
      in: query
      description: Lists the write with this request id only.
      schema: {$ref: "#/components/schemas/RequestID"}
    Row:
      name: seq
      in: path
      required: true
      description: The row's number.
      schema: {type: integer, format: uint64, minimum: 1, maximum: 9007199254740991}
      example: 42
    RowPool:
      name: pool
      in: query
      description: Lists only rows about this pool and its seats. In rows of earlier versions, a lease's end has only its number.
      schema: {$ref: "#/components/schemas/Name"}
    RowUser:
      name: user
      in: query
      description: Lists only rows about this user or account, and those that they sent after signing in.
      schema: {$ref: "#/components/schemas/Line"}
    RowLease:
      name: lease
      in: query
      description: Lists only rows that name this lease.
      schema: {type: integer, format: uint64, minimum: 1, maximum: 9007199254740991}
    Renewals:
      name: renewals
      in: query
      description: With false, leaves out the rows that only keep a lease or a ticket alive.
      schema: {type: boolean, default: true}
    Prove:
      name: Licet-Prove
      in: header
      description: "`true` asks for `Licet-Proof`. A checkout then gets seats that can be proven, if its pool has a contract that is signed for this cluster."
      schema: {type: boolean, default: false}
    ProofVersion:
      name: Licet-Proof-Version
      in: header
      description: With `2`, a proof also has the statements that lead to an added vendor key, and a borrow has its grant and `signed_validity`.
      schema: {type: integer, format: uint32, minimum: 1, maximum: 4294967295, default: 1}
    Seen:
      name: Licet-Seen
      in: header
      description: The highest `Licet-Index` of your earlier writes. If the cluster has not come that far, it went on from an older copy of its data, and writes that down.
      schema: {type: integer, format: uint64, minimum: 1, maximum: 9007199254740991}
      example: 1742
    MemberID:
      name: id
      in: path
      required: true
      description: The node's id.
      schema: {$ref: "#/components/schemas/NodeID"}
      example: lyon
    WithSigningKey:
      name: signing_key
      in: query
      description: Includes the private half of the current signing key, so that another cluster can sign with it.
      schema:
        type: string
        enum: ["false", "true"]
        default: "false"
    SigningKeyID:
      name: key
      in: path
      required: true
      description: The id of the key.
      schema: {$ref: "#/components/schemas/KeyID"}
      example: 6a3803d5f059902a
    AfterContract:
      name: after
      in: query
      description: Lists the contracts after this id; use `next` of the previous page.
      schema: {$ref: "#/components/schemas/ContractName"}
    ContractID:
      name: id
      in: path
      required: true
      description: The contract.
      schema: {$ref: "#/components/schemas/ContractName"}
      example: acme-2026
    Month:
      name: month
      in: query
      description: In UTC; the last month if it is absent.
      schema: {type: string, minLength: 7, maxLength: 7, pattern: "^[0-9]{4}-[0-9]{2}$"}
      example: 2026-06
    ScimArea:
      name: area
      in: path
      required: true
      description: The area whose accounts are provisioned.
      schema: {$ref: "#/components/schemas/Name"}
    ScimID:
      name: user
      in: path
      required: true
      description: The id that the server gave to the user.
      schema: {type: string, minLength: 1, maxLength: 400}
    ScimFilter:
      name: filter
      in: query
      description: Selects users, such as `userName eq "ann@acme.example"`. Attributes that licet does not keep match nothing.
      schema: {type: string, maxLength: 2048}
    ScimStartIndex:
      name: startIndex
      in: query
      description: The position of the page's first user, from 1; less counts as 1.
      schema: {type: integer}
    ScimCount:
      name: count
      in: query
      description: The length of a page, by default 100, at most 1000; less than 0 counts as 0.
      schema: {type: integer}
    ScimAttributes:
      name: attributes
      in: query
      description: The only attributes to return besides schemas and id, separated by commas.
      schema: {type: string, maxLength: 2048}
    ScimExcluded:
      name: excludedAttributes
      in: query
      description: Attributes not to return, separated by commas.
      schema: {type: string, maxLength: 2048}
    GroupName:
      name: group
      in: path
      required: true
      description: The group's name.
      schema: {$ref: "#/components/schemas/Name"}
      example: managers
    OfCustomer:
      name: customer
      in: query
      description: The customer that an operator means, as its contracts name it. A customer's own token needs none (rule M1).
      schema: {$ref: "#/components/schemas/Line"}
    AfterGroup:
      name: after
      in: query
      description: Lists the groups after this name; use `next` of the previous page.
      schema: {$ref: "#/components/schemas/Name"}
    AfterInstance:
      name: after
      in: query
      description: Lists the instances after this serial number; use `next` of the previous page.
      schema: {type: integer, format: uint64, minimum: 0, maximum: 9007199254740991, default: 0}
    ContractFilter:
      name: contract
      in: query
      description: Lists the instances of this contract only.
      schema: {$ref: "#/components/schemas/ContractName"}
    Serial:
      name: serial
      in: path
      required: true
      description: The instance's serial number.
      schema: {type: integer, format: uint64, minimum: 1, maximum: 9007199254740991}
      example: 7
    Consistency:
      name: consistency
      in: query
      description: "`linearizable` sees every write that was answered before the read began. `stale` returns what this node has, with its age in `Licet-Age-Ms`, and works without a leader."
      schema: {$ref: "#/components/schemas/Consistency"}
    MinIndex:
      name: min_index
      in: query
      description: The node first waits until its state is at least as new as this index, taken from `Licet-Index`.
      schema: {type: integer, format: uint64, minimum: 0, maximum: 9007199254740991, default: 0}
      example: 1742
    DryRun:
      name: dry_run
      in: query
      description: Shows what would happen, and changes nothing (rule K7). The answer has no license key, handle or token.
      schema: {type: boolean, default: false}
    IdempotencyKey:
      name: Idempotency-Key
      in: header
      description: The request id (rule E1), also in quotation marks, as in a structured field (RFC 9651). If you leave it out, the node makes one.
      schema: {type: string, minLength: 1, maxLength: 200, pattern: "^([A-Za-z0-9._:-]{1,64}|\"[A-Za-z0-9._:-]{1,64}\"(;.*)?)$"}
      example: 01J9ZQ4T3M8Y6V0R5W2K7C1XBN
    IfMatch:
      name: If-Match
      in: header
      description: Makes the change only if what it replaces still has this revision, from `ETag` or `revision` of an earlier read (rule E4, RFC 9110). Send one tag. `"1"` stands for a group, share or webhook that does not exist. `*` accepts any revision, like a request without this header.
      schema: {type: string, maxLength: 18, pattern: "^(\\*|\"[1-9][0-9]{0,15}\")$"}
      example: "\"1742\""
    Timeout:
      name: Licet-Timeout-Ms
      in: header
      description: How long you wait, in milliseconds. It never extends the node's own limit.
      schema: {type: integer, minimum: 1, maximum: 3600000}
      example: 2500
    MayWait:
      name: Licet-May-Wait
      in: header
      description: "`true` lets the renewal wait up to a second, so that it shares one write to disk with others (rule K2). It does not wait if the lease has less than 5 s left, or the request less than 2 s."
      schema: {type: boolean, default: false}
    LeaseID:
      name: lease
      in: path
      required: true
      description: The lease's id, which is also its fence.
      schema: {type: integer, format: uint64, minimum: 1, maximum: 9007199254740991}
      example: 42
    PoolFilter:
      name: pool
      in: query
      description: Lists the leases of this pool only.
      schema: {$ref: "#/components/schemas/Name"}
    UserFilter:
      name: user
      in: query
      description: Lists the leases of this user only.
      schema: {$ref: "#/components/schemas/Line"}
    ProjectFilter:
      name: project
      in: query
      description: Lists the connections to this project only.
      schema: {$ref: "#/components/schemas/Line"}
    AfterLease:
      name: after
      in: query
      description: Lists the leases after this id; use `next` of the previous page.
      schema: {type: integer, format: uint64, minimum: 0, maximum: 9007199254740991, default: 0}
    Reason:
      name: reason
      in: query
      description: The reason, for the holder and the audit trail.
      schema: {$ref: "#/components/schemas/Line"}
    WebhookName:
      name: webhook
      in: path
      required: true
      description: The webhook's name.
      schema: {$ref: "#/components/schemas/Name"}
      example: ops
    DeliveryID:
      name: delivery
      in: path
      required: true
      description: The delivery's number.
      schema: {type: integer, format: uint64, minimum: 1, maximum: 9007199254740991}
      example: 3
    NoticeOfDelivery:
      name: notice
      in: query
      description: Lists the deliveries of this notice only.
      schema: {type: integer, format: uint64, minimum: 1, maximum: 9007199254740991}
      example: 3
    StateOfDelivery:
      name: state
      in: query
      description: Lists the deliveries in this state only.
      schema:
        type: string
        enum: [waiting, delivered, dead]
        x-go-type: string
      example: dead
    PoolName:
      name: pool
      in: path
      required: true
      description: The pool's name.
      schema: {$ref: "#/components/schemas/Name"}
      example: design
    PoolContractFilter:
      name: contract
      in: query
      description: Lists the pools of this contract only.
      schema: {$ref: "#/components/schemas/ContractName"}
    AfterPool:
      name: after
      in: query
      description: Lists the pools after this name; use `next` of the previous page.
      schema: {$ref: "#/components/schemas/Name"}
    Force:
      name: force
      in: query
      description: Ends all leases, offers and tickets of the pool.
      schema: {type: boolean, default: false}
    UsageProduct:
      name: product
      in: query
      description: Returns the usage of this product instead of the whole pool.
      schema: {$ref: "#/components/schemas/Name"}
    From:
      name: from
      in: query
      description: The first hour is the one with this time; by default, 24 hours before `to`.
      schema: {$ref: "#/components/schemas/Time"}
    To:
      name: to
      in: query
      description: Lists the hours that begin before this time, by default before now.
      schema: {$ref: "#/components/schemas/Time"}
    OnlyFull:
      name: full
      in: query
      description: Lists only pools that are full, have no free seat of a product although they are active, or in which somebody waits.
      schema: {type: boolean, default: false}
    AfterProject:
      name: after
      in: query
      description: Lists the projects after this name; use `next` of the previous page.
      schema: {$ref: "#/components/schemas/Line"}
    TicketID:
      name: ticket
      in: path
      required: true
      description: The ticket's id.
      schema: {type: integer, format: uint64, minimum: 1, maximum: 9007199254740991}
      example: 7
    AfterTicket:
      name: after
      in: query
      description: Lists the tickets after this id; use `next` of the previous page.
      schema: {type: integer, format: uint64, minimum: 0, maximum: 9007199254740991, default: 0}
    Wait:
      name: wait
      in: query
      description: How many seconds to wait for a change.
      schema: {type: integer, minimum: 0, maximum: 60, default: 0}
    LicenseRequestFilter:
      name: contract
      in: query
      description: Lists the requests of this contract only.
      schema: {$ref: "#/components/schemas/ContractName"}
    LicenseRequestID:
      name: request
      in: path
      required: true
      description: The request's number.
      schema: {type: integer, format: uint64, minimum: 1, maximum: 9007199254740991}
      example: 3
    RideOut:
      name: Licet-Ride-Out
      in: header
      description: "`true` anchors the lease at this node if its pool has `ride_out` (rule S1). Renew through the same node: it extends the lease while it is cut off."
      schema: {type: boolean, default: false}
    TokenID:
      name: token
      in: path
      required: true
      description: The token's number.
      schema: {type: integer, format: uint64, minimum: 1, maximum: 9007199254740991}
      example: 7
    AfterToken:
      name: after
      in: query
      description: Lists the tokens after this number; use `next` of the previous page.
      schema: {type: integer, format: uint64, minimum: 0, maximum: 9007199254740991, default: 0}
    Limit:
      name: limit
      in: query
      description: The maximum length of a page.
      schema: {type: integer, minimum: 1, maximum: 1000, default: 100}
    Search:
      name: search
      in: query
      description: Lists only those with this text in their name (for leases, in the user or the client), in any case of letters.
      schema: {$ref: "#/components/schemas/Line"}
    AfterNumber:
      name: after
      in: query
      description: Lists the entries after this number; use `next` of the previous page.
      schema: {type: integer, format: uint64, minimum: 0, maximum: 9007199254740991, default: 0}
    VendorName:
      name: vendor
      in: path
      required: true
      description: The vendor's name.
      schema: {$ref: "#/components/schemas/Name"}
      example: north
  headers:
    Licet-Proof:
      description: Signed documents that lead from the vendor to this answer (rule C6). Present if you set `Licet-Prove`, and the vendor signed the contract for this cluster.
      schema: {type: string, minLength: 1}
    ScimLocation:
      description: The path of the user.
      required: true
      schema: {type: string, pattern: ^/scim/v2/}
    ScimChallenge:
      description: Present with 401 and 403 (RFC 6750).
      schema: {type: string}
    ScimRetryAfter:
      description: When to try again, in seconds; present with 429 and 503.
      schema: {type: integer, minimum: 1}
    ScimAllow:
      description: The methods that the path has; present with 405.
      schema: {type: string}
    ETag:
      description: The revision, in quotes, for `If-Match` (rule E4). It does not change with use and activity.
      schema: {type: string, pattern: "^\"[1-9][0-9]{0,15}\"$"}
    Licet-Request-Id:
      description: The id of this exchange in the node's log.
      required: true
      schema: {type: string, pattern: "^[0-9A-HJKMNP-TV-Z]{26}$"}
    Licet-Node:
      description: The id of the node that answered.
      required: true
      schema: {type: string, minLength: 1}
    Licet-Index:
      description: The Raft index of the state that was read, or of the entry that decided the write.
      required: true
      schema: {type: integer, format: uint64, minimum: 0}
    Licet-Term:
      description: The Raft term of the state that was read.
      required: true
      schema: {type: integer, format: uint64, minimum: 0}
    Licet-Age-Ms:
      description: How old the data may be, in milliseconds; on stale reads only.
      schema: {type: integer, format: int64, minimum: 0}
    Licet-Repeated:
      description: Present if this is the recorded outcome of an earlier request with the same request id.
      schema: {type: boolean}
    Licet-Dry-Run:
      description: Present if nothing was changed because you set `dry_run`.
      schema: {type: boolean}
    Idempotency-Key:
      description: The request id.
      required: true
      schema: {$ref: "#/components/schemas/RequestID"}
    Index:
      description: The Raft index of the state or entry that decided, if there is one.
      schema: {type: integer, format: uint64, minimum: 0}
    Term:
      description: The Raft term of the state that was read, if there is one.
      schema: {type: integer, format: uint64, minimum: 0}
    RequestKey:
      description: The request id, if the node passed a write on.
      schema: {$ref: "#/components/schemas/RequestID"}
    Allow:
      description: The methods that the path has.
      required: true
      schema: {type: string}
    Retry-After:
      description: When to try again, in seconds.
      required: true
      schema: {type: integer, minimum: 1}
    Challenge:
      description: "Present with `forbidden`: error insufficient_scope (RFC 6750)."
      schema: {type: string}
    WWW-Authenticate:
      description: The required scheme, and error invalid_token if the token is not valid (RFC 6750).
      required: true
      schema: {type: string}
    Location:
      description: The path of what was created.
      required: true
      schema: {type: string, pattern: ^/v1/}
  responses:
    ScimRefused:
      description: An error in SCIM's format (RFC 7644, section 3.12). It contains the problem that other paths answer.
      headers:
        Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
        Licet-Node: {$ref: "#/components/headers/Licet-Node"}
        Licet-Index: {$ref: "#/components/headers/Index"}
        Licet-Term: {$ref: "#/components/headers/Term"}
        Licet-Age-Ms: {$ref: "#/components/headers/Licet-Age-Ms"}
        Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
        Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
        Idempotency-Key: {$ref: "#/components/headers/RequestKey"}
        WWW-Authenticate: {$ref: "#/components/headers/ScimChallenge"}
        Retry-After: {$ref: "#/components/headers/ScimRetryAfter"}
        Allow: {$ref: "#/components/headers/ScimAllow"}
      content:
        application/scim+json:
          schema: {$ref: "#/components/schemas/ScimError"}
    BadRequest:
      description: The request is malformed.
      headers:
        Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
        Licet-Node: {$ref: "#/components/headers/Licet-Node"}
      content:
        application/problem+json:
          schema: {$ref: "#/components/schemas/Problem"}
    Unauthorized:
      description: The token is missing or wrong.
      headers:
        Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
        Licet-Node: {$ref: "#/components/headers/Licet-Node"}
        WWW-Authenticate: {$ref: "#/components/headers/WWW-Authenticate"}
      content:
        application/problem+json:
          schema: {$ref: "#/components/schemas/Problem"}
    Forbidden:
      description: Your role does not allow it, it is not yours, or that user may not have it.
      headers:
        Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
        Licet-Node: {$ref: "#/components/headers/Licet-Node"}
        Licet-Index: {$ref: "#/components/headers/Index"}
        Licet-Term: {$ref: "#/components/headers/Term"}
        Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
        Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
        Idempotency-Key: {$ref: "#/components/headers/RequestKey"}
        WWW-Authenticate: {$ref: "#/components/headers/Challenge"}
      content:
        application/problem+json:
          schema: {$ref: "#/components/schemas/Problem"}
    NotFound:
      description: It does not exist.
      headers:
        Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
        Licet-Node: {$ref: "#/components/headers/Licet-Node"}
        Licet-Index: {$ref: "#/components/headers/Index"}
        Licet-Term: {$ref: "#/components/headers/Term"}
        Licet-Age-Ms: {$ref: "#/components/headers/Licet-Age-Ms"}
        Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
        Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
        Idempotency-Key: {$ref: "#/components/headers/RequestKey"}
      content:
        application/problem+json:
          schema: {$ref: "#/components/schemas/Problem"}
    MethodNotAllowed:
      description: The path does not have this method. Only requests that no operation describes get this answer.
      headers:
        Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
        Licet-Node: {$ref: "#/components/headers/Licet-Node"}
        Allow: {$ref: "#/components/headers/Allow"}
      content:
        application/problem+json:
          schema: {$ref: "#/components/schemas/Problem"}
    Conflict:
      description: A rule does not allow it.
      headers:
        Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
        Licet-Node: {$ref: "#/components/headers/Licet-Node"}
        Licet-Index: {$ref: "#/components/headers/Index"}
        Licet-Term: {$ref: "#/components/headers/Term"}
        Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
        Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
        Idempotency-Key: {$ref: "#/components/headers/RequestKey"}
      content:
        application/problem+json:
          schema: {$ref: "#/components/schemas/Problem"}
    Gone:
      description: It was removed or has ended.
      headers:
        Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
        Licet-Node: {$ref: "#/components/headers/Licet-Node"}
        Licet-Index: {$ref: "#/components/headers/Index"}
        Licet-Term: {$ref: "#/components/headers/Term"}
        Licet-Age-Ms: {$ref: "#/components/headers/Licet-Age-Ms"}
        Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
        Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
        Idempotency-Key: {$ref: "#/components/headers/RequestKey"}
      content:
        application/problem+json:
          schema: {$ref: "#/components/schemas/Problem"}
    PreconditionFailed:
      description: What the request replaces does not have the revision in `If-Match`.
      headers:
        Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
        Licet-Node: {$ref: "#/components/headers/Licet-Node"}
        Licet-Index: {$ref: "#/components/headers/Index"}
        Licet-Term: {$ref: "#/components/headers/Term"}
        Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
        Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
        Idempotency-Key: {$ref: "#/components/headers/RequestKey"}
      content:
        application/problem+json:
          schema: {$ref: "#/components/schemas/Problem"}
    TooLarge:
      description: The body is too large.
      headers:
        Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
        Licet-Node: {$ref: "#/components/headers/Licet-Node"}
      content:
        application/problem+json:
          schema: {$ref: "#/components/schemas/Problem"}
    MediaType:
      description: The body has the wrong media type.
      headers:
        Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
        Licet-Node: {$ref: "#/components/headers/Licet-Node"}
      content:
        application/problem+json:
          schema: {$ref: "#/components/schemas/Problem"}
    Unprocessable:
      description: The content is refused.
      headers:
        Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
        Licet-Node: {$ref: "#/components/headers/Licet-Node"}
        Licet-Index: {$ref: "#/components/headers/Index"}
        Licet-Term: {$ref: "#/components/headers/Term"}
        Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
        Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
        Idempotency-Key: {$ref: "#/components/headers/RequestKey"}
      content:
        application/problem+json:
          schema: {$ref: "#/components/schemas/Problem"}
    TooManyRequests:
      description: You send too many requests. Any operation except getHealth and getReadiness can answer this, without listing it.
      headers:
        Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
        Licet-Node: {$ref: "#/components/headers/Licet-Node"}
        Retry-After: {$ref: "#/components/headers/Retry-After"}
      content:
        application/problem+json:
          schema: {$ref: "#/components/schemas/Problem"}
    Internal:
      description: The node failed. The outcome of a write is not known.
      headers:
        Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
        Licet-Node: {$ref: "#/components/headers/Licet-Node"}
        Licet-Index: {$ref: "#/components/headers/Index"}
        Licet-Term: {$ref: "#/components/headers/Term"}
        Licet-Age-Ms: {$ref: "#/components/headers/Licet-Age-Ms"}
        Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
        Idempotency-Key: {$ref: "#/components/headers/RequestKey"}
      content:
        application/problem+json:
          schema: {$ref: "#/components/schemas/Problem"}
    Unsupported:
      description: This node can't do that.
      headers:
        Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
        Licet-Node: {$ref: "#/components/headers/Licet-Node"}
        Idempotency-Key: {$ref: "#/components/headers/RequestKey"}
      content:
        application/problem+json:
          schema: {$ref: "#/components/schemas/Problem"}
    Unavailable:
      description: The node can't serve this now; nothing was changed.
      headers:
        Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
        Licet-Node: {$ref: "#/components/headers/Licet-Node"}
        Licet-Index: {$ref: "#/components/headers/Index"}
        Licet-Term: {$ref: "#/components/headers/Term"}
        Licet-Age-Ms: {$ref: "#/components/headers/Licet-Age-Ms"}
        Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
        Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
        Idempotency-Key: {$ref: "#/components/headers/RequestKey"}
        Retry-After: {$ref: "#/components/headers/Retry-After"}
      content:
        application/problem+json:
          schema: {$ref: "#/components/schemas/Problem"}
    TimedOut:
      description: Time ran out.
      headers:
        Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
        Licet-Node: {$ref: "#/components/headers/Licet-Node"}
        Licet-Index: {$ref: "#/components/headers/Index"}
        Licet-Term: {$ref: "#/components/headers/Term"}
        Licet-Age-Ms: {$ref: "#/components/headers/Licet-Age-Ms"}
        Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
        Idempotency-Key: {$ref: "#/components/headers/RequestKey"}
      content:
        application/problem+json:
          schema: {$ref: "#/components/schemas/Problem"}
  schemas:
    LoginQuestion:
      type: object
      additionalProperties: false
      required: [name]
      properties:
        name: {type: string, minLength: 1, maxLength: 254, description: The name as the person typed it.}
      example: {name: ann@acme.example}
    Login:
      type: object
      additionalProperties: false
      description: Whether somebody may log in (rule A8). Only a yes of `logIn` has `account` and `permit`.
      required: [allowed]
      properties:
        allowed: {type: boolean}
        reason: {type: string, description: "Why not: instance_removed, contract_ended, contract_not_started, not_activated, account_not_found, blocked, waiting_for_seat, not_in_directory or dormant (the next `logIn` takes a free seat).", x-go-type-skip-optional-pointer: true}
        message: {type: string, description: "Why not, in words for the person.", x-go-type-skip-optional-pointer: true}
        account: {type: string, description: "The account's name as it is stored. The permit is for this name alone.", x-go-type-skip-optional-pointer: true}
        permit: {$ref: "#/components/schemas/SignedPermit"}
      example: {allowed: false, reason: waiting_for_seat, message: Your account is waiting for a free seat. Please ask your administrator.}
    SignedPermit:
      type: object
      additionalProperties: false
      description: A permit and what leads to its key. docs/formats.md explains the documents.
      required: [document]
      properties:
        document: {type: string}
        proof: {type: string, description: "Leads from the vendor's key to the document, if the contract is for this cluster (rule C6).", x-go-type-skip-optional-pointer: true}
        successors: {type: string, description: "Lead from the cluster's earlier keys to its current one, with spaces between them.", x-go-type-skip-optional-pointer: true}
    Permit:
      type: object
      additionalProperties: false
      required: [permit, activate, messages]
      properties:
        permit: {$ref: "#/components/schemas/SignedPermit"}
        accounts:
          type: array
          items: {$ref: "#/components/schemas/AccountName"}
          description: The active accounts. The permit has the sum of their names, in this order.
          x-go-type-skip-optional-pointer: true
        activate: {type: boolean, description: The instance has not presented the license key in force yet.}
        messages:
          type: array
          items: {type: string}
          description: What to show the application's administrator.
      example:
        permit: {document: licet-permit-v1.9f86d081884c7d65.e30.c2lnbmF0dXJl}
        accounts: [ann]
        activate: false
        messages: ["primary: 29 of 30 left."]
    AccountName: {description: "The name of an account, a user name or e-mail address: 1 to 254 bytes of printable UTF-8 without a slash that start with a letter, a digit or _. Any spelling finds it (rule N1).", type: string, minLength: 1, maxLength: 254, pattern: "^[^/]+$", x-go-type: string}
    AccountState:
      description: Only active accounts count (rule A1).
      type: string
      enum: [active, blocked]
    Account:
      type: object
      additionalProperties: false
      required: [serial, name, area, state, created, changed]
      properties:
        serial: {type: integer, format: uint64, minimum: 1, description: "The instance's serial number."}
        name: {$ref: "#/components/schemas/AccountName"}
        area: {$ref: "#/components/schemas/Name"}
        state: {$ref: "#/components/schemas/AccountState"}
        reason:
          type: string
          enum: [admin, limit, directory]
          description: "Why it is blocked: by an administrator, because no seat was free, or because a sync did not list it."
          x-go-type: string
          x-go-type-skip-optional-pointer: true
        dormant: {type: boolean, description: "With reason `admin`: it did not log in for too long, and is blocked only until its next login (rule A9).", x-go-type-skip-optional-pointer: true}
        exempt: {type: boolean, description: It is not blocked as dormant (rule A9)., x-go-type-skip-optional-pointer: true}
        exempt_until: {type: string, format: date-time, description: "When the exemption ends; absent: never."}
        created: {type: string, format: date-time}
        changed: {type: string, format: date-time, description: "When it was last blocked, unblocked or moved."}
        login: {$ref: "#/components/schemas/Login"}
        last_login: {type: string, format: date-time, description: "The start of the day (UTC) of its last login, if there was one. Like `login`, it is absent in answers to changes."}
        revision: {$ref: "#/components/schemas/Revision"}
      example: {serial: 1, name: ann@acme.example, area: primary, state: active, created: "2026-09-01T08:01:00Z", changed: "2026-09-01T08:01:00Z"}
    Dormancy:
      type: object
      additionalProperties: false
      required: [days]
      properties:
        days: {type: integer, format: uint32, minimum: 1, maximum: 3650, description: Whole days (UTC) without a login.}
      example: {days: 90}
    DormantAccounts:
      type: object
      additionalProperties: false
      required: [accounts, total]
      properties:
        accounts:
          type: array
          items: {$ref: "#/components/schemas/AccountName"}
          description: The first 1,000, the longest without a login first.
        total: {type: integer, format: uint64, minimum: 0}
        no_logins: {type: boolean, description: "No account of the instance has a login on record, so all look dormant sooner or later.", x-go-type-skip-optional-pointer: true}
        waits: {type: boolean, description: The rule blocks nobody until the instance has told of a login., x-go-type-skip-optional-pointer: true}
      example:
        accounts: [ann@acme.example]
        total: 1
    AccountList:
      type: object
      additionalProperties: false
      required: [accounts]
      properties:
        accounts:
          type: array
          items: {$ref: "#/components/schemas/Account"}
        next: {type: string, description: The `after` of the next page; absent on the last one., x-go-type-skip-optional-pointer: true}
    AccountCreation:
      type: object
      additionalProperties: false
      required: [name, area]
      properties:
        name: {$ref: "#/components/schemas/AccountName"}
        area: {$ref: "#/components/schemas/Name"}
        state: {$ref: "#/components/schemas/AccountState"}
      example: {name: ann@acme.example, area: primary}
    AccountChange:
      type: object
      additionalProperties: false
      description: Either a state, an area, a new name or an exemption.
      minProperties: 1
      maxProperties: 3
      properties:
        state: {$ref: "#/components/schemas/AccountState"}
        area: {$ref: "#/components/schemas/Name"}
        name: {$ref: "#/components/schemas/AccountName"}
        exempt: {type: boolean, description: "The account is not blocked as dormant. If it is so now, it gets a free seat. Once the exemption ends, its days without a login count anew (rule A9)."}
        exempt_until: {type: string, format: date-time, minLength: 20, maxLength: 35, description: "When the exemption ends; absent: never."}
        merge: {description: "If another account has the new name, merges the two. The merged account is active if either was, and has one seat.", type: boolean, default: false, x-go-type-skip-optional-pointer: true}
      example: {state: blocked}
    AccountChanged:
      type: object
      additionalProperties: false
      required: [account, totals]
      properties:
        account: {$ref: "#/components/schemas/Account"}
        totals: {$ref: "#/components/schemas/AreaTotals"}
        deleted: {type: boolean, description: The account is gone., x-go-type-skip-optional-pointer: true}
      example:
        account: {serial: 1, name: ann@acme.example, area: primary, state: active, created: "2026-09-01T08:01:00Z", changed: "2026-09-01T08:01:00Z"}
        totals: {maximum: 15, active: 12, blocked: 1}
    AreaTotals:
      type: object
      additionalProperties: false
      description: The accounts of one area.
      required: [maximum, active, blocked]
      properties:
        maximum: {$ref: "#/components/schemas/Count"}
        active: {type: integer, format: uint64, minimum: 0}
        blocked: {type: integer, format: uint64, minimum: 0}
    Totals:
      type: object
      additionalProperties: false
      required: [areas]
      properties:
        areas:
          type: object
          additionalProperties: {$ref: "#/components/schemas/AreaTotals"}
          description: By name.
      example:
        areas:
          primary: {maximum: 15, active: 12, blocked: 1}
    ListedAccount:
      type: object
      additionalProperties: false
      required: [name, area]
      properties:
        name: {$ref: "#/components/schemas/AccountName"}
        area: {$ref: "#/components/schemas/Name"}
        external_id: {type: string, minLength: 1, maxLength: 254, description: "The directory's permanent id of the person, by which a sync recognises a changed name.", x-go-type-skip-optional-pointer: true}
    StagedAccount:
      type: object
      additionalProperties: false
      required: [name, area]
      properties:
        name: {$ref: "#/components/schemas/AccountName"}
        area: {$ref: "#/components/schemas/Name"}
        state: {$ref: "#/components/schemas/AccountState"}
        line: {type: integer, format: uint32, minimum: 1, maximum: 1000000000, description: "Its line in your file, for error messages.", x-go-type: uint32, x-go-type-skip-optional-pointer: true}
        external_id: {type: string, minLength: 1, maxLength: 254, description: "The directory's permanent id of the person, by which a sync recognises a changed name.", x-go-type-skip-optional-pointer: true}
    SyncList:
      type: object
      additionalProperties: false
      required: [accounts]
      properties:
        accounts:
          type: array
          maxItems: 50000
          items: {$ref: "#/components/schemas/ListedAccount"}
          description: At least one, unless `areas` names areas.
      example:
        accounts:
          - {name: ann@acme.example, area: primary}
    AccountPart:
      type: object
      additionalProperties: false
      required: [accounts]
      properties:
        accounts:
          type: array
          minItems: 1
          maxItems: 50000
          items: {$ref: "#/components/schemas/StagedAccount"}
      example:
        accounts:
          - {name: ann@acme.example, area: primary}
    StagedList:
      type: object
      additionalProperties: false
      required: [staging, parts, sha256]
      properties:
        staging: {$ref: "#/components/schemas/Name"}
        parts: {type: integer, format: uint32, minimum: 1, maximum: 1000, x-go-type: uint32}
        sha256: {description: "SHA-256 in hex over all accounts in order, each as name, TAB, area, TAB, Yes (active) or No, LF.", type: string, minLength: 64, maxLength: 64, pattern: "^[0-9a-f]{64}$", x-go-type: string}
      example: {staging: nightly-1742, parts: 3, sha256: 9f86d081884c7d659a2feaa0c55ad015a3bf4f1b2b0b822cd15d6c15b0f00a08}
    Staged:
      type: object
      additionalProperties: false
      required: [staging, parts, accounts, expires]
      properties:
        staging: {$ref: "#/components/schemas/Name"}
        parts: {type: integer, format: uint32, minimum: 1}
        accounts: {type: integer, format: uint32, minimum: 1, description: The number of accounts in all parts.}
        expires: {type: string, format: date-time, description: When the list is deleted unless you send more.}
      example: {staging: nightly-1742, parts: 1, accounts: 5000, expires: "2026-09-01T09:01:00Z"}
    Imported:
      type: object
      additionalProperties: false
      required: [active, blocked]
      properties:
        active: {type: integer, format: uint64, minimum: 0, description: How many were created active.}
        blocked: {type: integer, format: uint64, minimum: 0}
        columns: {type: string, description: "Which columns of the file were used, for people. Absent for a staged list.", x-go-type-skip-optional-pointer: true}
        note: {type: string, description: "What was assumed about the file or left out of it, for people. Mostly absent.", x-go-type-skip-optional-pointer: true}
      example: {active: 12, blocked: 1}
    SyncResult:
      description: "The result of a sync for an account. `still_blocked`: no seat is free; `admin_blocked`: an administrator blocked it; `not_moved`: no seat is free in the other area, so the account stays active where it is."
      type: string
      enum: [unchanged, created_active, created_blocked, activated, still_blocked, admin_blocked, moved, not_moved]
      x-go-type: string
    Synced:
      type: object
      additionalProperties: false
      required: [results, active, blocked, missing, missing_total]
      properties:
        results:
          type: array
          items: {$ref: "#/components/schemas/SyncResult"}
          description: In the order of the list.
        active: {$ref: "#/components/schemas/Quantities"}
        blocked: {$ref: "#/components/schemas/Quantities"}
        missing:
          type: array
          items: {$ref: "#/components/schemas/AccountName"}
          description: "Accounts that were blocked because the list lacks them: the first 1,000 by name."
        missing_total: {type: integer, format: uint64, minimum: 0}
        dormant:
          description: The places in the list, from 0, of accounts that are `admin_blocked` only until their next login (rule A9).
          type: array
          items: {type: integer, format: uint32, minimum: 0}
          x-go-type-skip-optional-pointer: true
        renamed:
          description: The places in the list, from 0, of accounts that had another name before. Their results say what else happened.
          type: array
          items: {type: integer, format: uint32, minimum: 0}
          x-go-type-skip-optional-pointer: true
      example:
        results: [unchanged, created_blocked]
        active: {primary: 15}
        blocked: {primary: 1}
        missing: []
        missing_total: 0
    Addition:
      type: object
      additionalProperties: false
      required: [area]
      properties:
        area: {$ref: "#/components/schemas/Name"}
      example: {area: primary}
    Activation:
      type: object
      additionalProperties: false
      required: [key]
      properties:
        key: {type: string, minLength: 1, maxLength: 262144, description: "The instance's license key."}
        active: {$ref: "#/components/schemas/Quantities"}
      example:
        key: licet-key-v1.9f86d081884c7d65.eyJjbHVzdGVyIjoiIn0.c2lnbmF0dXJl
        active: {primary: 12}
    PersonName:
      type: object
      additionalProperties: false
      required: [name]
      properties:
        name: {type: string, minLength: 1, maxLength: 254, description: A login or an e-mail address.}
      example: {name: ann@acme.example}
    PersonRecord:
      type: object
      additionalProperties: false
      required: [kind]
      properties:
        kind: {type: string}
        row: {type: integer, format: uint64, minimum: 0, x-go-type-skip-optional-pointer: true}
        time: {type: string, format: date-time}
        outcome: {type: string, x-go-type-skip-optional-pointer: true}
        data: {description: What is stored or was asked., x-go-type: json.RawMessage, x-go-type-skip-optional-pointer: true}
        result: {description: What came of it., x-go-type: json.RawMessage, x-go-type-skip-optional-pointer: true}
      example:
        kind: account
        data: {name: ann@acme.example}
    PersonFile:
      type: object
      additionalProperties: false
      required: [name, node, made, stored, history, missing]
      properties:
        name: {type: string}
        node: {type: string}
        made: {type: string, format: date-time}
        stored:
          type: array
          items: {$ref: "#/components/schemas/PersonRecord"}
        history:
          type: array
          items: {$ref: "#/components/schemas/PersonRecord"}
        missing:
          type: array
          items: {$ref: "#/components/schemas/AuditRange"}
          description: Rows that this node does not have.
      example:
        name: ann@acme.example
        node: lyon
        made: "2026-09-01T08:00:00Z"
        stored: []
        history: []
        missing: []
    TakenBackup:
      type: object
      additionalProperties: false
      required: [time, actor, node]
      properties:
        time: {type: string, format: date-time}
        actor: {type: string}
        node: {type: string}
      example: {time: "2026-09-01T08:00:00Z", actor: token-3, node: lyon}
    KeptMachine:
      type: object
      additionalProperties: false
      required: [machine, kind, name]
      properties:
        machine: {type: string, description: As the list spells it.}
        kind: {type: string, description: "What lists it: `group`, or `pool` for a restriction, limit or reservation."}
        name: {type: string, description: The name of the group or pool.}
      example: {machine: ws-5, kind: group, name: lab}
    PersonForgotten:
      type: object
      additionalProperties: false
      required: [records, backups]
      properties:
        records: {type: integer, format: uint64, minimum: 0, description: How many records of the state named the person.}
        backups:
          type: array
          items: {$ref: "#/components/schemas/TakenBackup"}
          description: Those that somebody took before, and may hold the name. So may the nodes' scheduled backups and their copies, which are not listed.
        backups_withheld: {type: boolean, description: "The caller is a customer's administrator, so `backups` is empty whether or not there are any.", x-go-type-skip-optional-pointer: true}
        customer: {type: string, description: "Set if only this customer's person was meant.", x-go-type-skip-optional-pointer: true}
        customers:
          type: array
          items: {type: string}
          description: The hosted customers that lose somebody of this name, if there are several.
          x-go-type-skip-optional-pointer: true
        other_names:
          type: array
          items: {type: string}
          description: Further logins and addresses in the person's accounts, and former names that an account has today. They are not forgotten.
          x-go-type-skip-optional-pointer: true
        also_erased:
          type: array
          items: {type: string}
          description: The person's former names, machines and tokens, which are erased too.
          x-go-type-skip-optional-pointer: true
        kept_machines:
          type: array
          items: {$ref: "#/components/schemas/KeptMachine"}
          description: The person's machines that stay in groups and pools, because they may decide who gets a seat.
          x-go-type-skip-optional-pointer: true
        not_erased:
          type: array
          items: {type: string}
          description: Machines and tokens that stay in free text, because the cluster has not adopted this version's rules.
          x-go-type-skip-optional-pointer: true
        unsearched_from: {type: integer, format: uint64, minimum: 1, description: "If the time ran out, the first row that was not searched for former names and machines. The name itself goes from all rows.", x-go-type-skip-optional-pointer: true}
      example:
        records: 2
        backups: []
    AuditSeat:
      type: object
      additionalProperties: false
      description: One thing that happened to a lease, a ticket or a request for seats.
      required: [event, pool, product, user, client]
      properties:
        event: {type: string, description: "lease_began, lease_seen, lease_lingers, lease_withdrawn, lease_ended, ticket_began, offer_made, offer_withdrawn, ticket_ended, cost_changed, project_converted or refused. Later versions may add others."}
        cause: {type: string, description: "Why it ended: returned, revoked, idle, ran_out, lingered, replaced, pool_ended, impossible or claimed. For a refusal, its code.", x-go-type-skip-optional-pointer: true}
        seats: {type: integer, format: int64, description: "The change in the product's seats in use, which include offers.", x-go-type-skip-optional-pointer: true}
        lease: {type: integer, format: uint64, minimum: 1, x-go-type-skip-optional-pointer: true}
        ticket: {type: integer, format: uint64, minimum: 1, x-go-type-skip-optional-pointer: true}
        pool: {type: string}
        product: {type: string}
        user: {type: string}
        client: {type: string}
        project: {type: string, x-go-type-skip-optional-pointer: true}
        cost_centre: {type: string, x-go-type-skip-optional-pointer: true}
        since: {type: string, format: date-time, description: When the lease or ticket began.}
        last_heard: {type: string, format: date-time, description: When the holder of a lease that ends was last heard.}
      example: {event: lease_ended, cause: ran_out, seats: -1, lease: 7, pool: design, product: cad, user: ann@acme.example, client: ws-17, last_heard: "2026-06-01T12:00:00Z"}
    AuditChange:
      type: object
      additionalProperties: false
      description: A field with its old and new value. For a list, they are the entries that went and those that came.
      required: [field]
      properties:
        field: {type: string}
        before: {type: string, description: Absent if there was no value., x-go-type-skip-optional-pointer: true}
        after: {type: string, description: Absent if there is no value., x-go-type-skip-optional-pointer: true}
      example: {field: size, before: "5", after: "8"}
    AuditRow:
      type: object
      additionalProperties: false
      description: A decided write. Each row has the hash of all rows up to it, so nobody can change or leave out a row unnoticed.
      required: [seq, index, time, kind, outcome, chain, source]
      properties:
        seq: {type: integer, format: uint64, minimum: 1, description: Counts the writes from 1 without a gap.}
        index: {type: integer, format: uint64, minimum: 0, description: The Raft index of the entry that decided.}
        time: {type: string, format: date-time}
        actor: {type: string, description: Who asked; absent if the leader did so itself., x-go-type-skip-optional-pointer: true}
        request_id: {type: string, description: The Idempotency-Key., x-go-type-skip-optional-pointer: true}
        kind: {type: string, description: "The kind of write, such as create_instance; `kind N` if a newer version added it."}
        subject: {description: "The fields of the request, without secrets. Absent if they were long or had a document.", type: object, additionalProperties: true, x-go-type: json.RawMessage, x-go-type-skip-optional-pointer: true}
        outcome: {type: string, pattern: "^[a-z][a-z_]*$", description: "`ok`, or the code of the refusal."}
        detail: {type: string, description: "Why it was refused, with the numbers behind it.", x-go-type-skip-optional-pointer: true}
        next: {type: string, description: What to do about the refusal., x-go-type-skip-optional-pointer: true}
        facts:
          description: The numbers and names behind the detail.
          type: object
          additionalProperties:
            oneOf:
              - {type: integer, format: int64}
              - {type: string}
          x-go-type-skip-optional-pointer: true
        chain: {type: string, pattern: "^[0-9a-f]{64}$", description: The SHA-256 over all rows up to this one.}
        event: {type: string, description: "The event's name; only in events.", x-go-type-skip-optional-pointer: true}
        result: {description: "The result, such as the lease, without secrets; only in events.", type: object, additionalProperties: true, x-go-type: json.RawMessage, x-go-type-skip-optional-pointer: true}
        row: {type: string, format: byte, description: "The whole row as nodes store it in files, to compute the chain from; only if you ask for it.", x-go-type-skip-optional-pointer: true}
        source: {$ref: "#/components/schemas/AuditSource"}
        actor_name: {type: string, description: "The name of the API token that the actor stands for, or of the person who signed in with a company account.", x-go-type-skip-optional-pointer: true}
        seats:
          type: array
          items: {$ref: "#/components/schemas/AuditSeat"}
          description: What happened to seats, in order. A search by pool, user or lease shows only its own. Rows of earlier versions have only refusals.
          x-go-type-skip-optional-pointer: true
        seats_omitted: {type: integer, format: uint64, minimum: 0, description: How many further seats did not fit into the row., x-go-type-skip-optional-pointer: true}
        changes:
          type: array
          items: {$ref: "#/components/schemas/AuditChange"}
          description: The fields that the write changed.
          x-go-type-skip-optional-pointer: true
        erased: {type: boolean, description: Names were taken out of the row., x-go-type-skip-optional-pointer: true}
        folded: {type: integer, format: uint64, minimum: 0, description: "How many rows right before this one the node has folded: renewals, kept tickets and repeated refusals. They are not missing.", x-go-type-skip-optional-pointer: true}
        chain_before: {type: string, pattern: "^[0-9a-f]{64}$", description: The chain after the last of the folded rows., x-go-type-skip-optional-pointer: true}
        repeats: {type: integer, format: uint64, minimum: 0, description: How many repeats of this refusal were folded since the last one that is listed., x-go-type-skip-optional-pointer: true}
      example:
        seq: 42
        index: 1742
        time: "2026-06-01T12:00:00Z"
        actor: operator
        request_id: 01J9ZQ4T3M8Y6V0R5W2K7C1XBN
        kind: create_instance
        subject:
          contract: acme-2026
          name: lyon
          allocation:
            - {name: primary, "n": "5"}
        outcome: contract_exhausted
        detail: "Contract acme-2026, area primary: 5 asked, 0 free (30 of 30 allocated)."
        next: Ask for no more than is free, reduce what has been given out, or ask the vendor for more.
        facts: {contract: acme-2026, area: primary, asked: 5, free: 0, allocated: 30, max: 30}
        chain: 9f86d081884c7d659a2feaa0c55ad015a3bf4f1b2b0b822cd15d6c15b0f00a08
        source: state
    AuditSource:
      description: "Where a row is: in the replicated state, or only in the files of the node that answered."
      type: string
      enum: [state, file]
    AuditRange:
      type: object
      additionalProperties: false
      required: [from, to]
      properties:
        from: {type: integer, format: uint64, minimum: 1}
        to: {type: integer, format: uint64, minimum: 1}
    AuditList:
      type: object
      additionalProperties: false
      required: [rows, last, chain, oldest]
      properties:
        rows:
          type: array
          items: {$ref: "#/components/schemas/AuditRow"}
        last: {type: integer, format: uint64, minimum: 0, description: The number of the newest row of all.}
        chain: {type: string, pattern: "^[0-9a-f]{64}$", description: The SHA-256 over all rows up to the newest one.}
        oldest: {type: integer, format: uint64, minimum: 1, description: The oldest row that the replicated state still has.}
        missing:
          type: array
          items: {$ref: "#/components/schemas/AuditRange"}
          description: Rows that are neither in the state nor in this node's files; other nodes may have them.
          x-go-type-skip-optional-pointer: true
        next: {type: integer, format: uint64, minimum: 1, description: The `after` of the next page; absent if there is none., x-go-type-skip-optional-pointer: true}
        previous: {type: integer, format: uint64, minimum: 1, description: The `before` of the previous page; absent if there is none., x-go-type-skip-optional-pointer: true}
        clock_setbacks:
          type: array
          items: {$ref: "#/components/schemas/ClockSetback"}
          description: The last 100. In a search by time, no earlier row counts as later than `to`.
          x-go-type-skip-optional-pointer: true
        searched: {type: integer, format: uint64, minimum: 0, description: How many rows the node read for this page., x-go-type-skip-optional-pointer: true}
      example:
        rows: []
        last: 42
        chain: 9f86d081884c7d659a2feaa0c55ad015a3bf4f1b2b0b822cd15d6c15b0f00a08
        oldest: 1
    Checkout:
      type: object
      additionalProperties: false
      description: A request for seats (rule K1).
      required: [product, user, client]
      properties:
        pool: {type: string, minLength: 1, maxLength: 64, pattern: "^[A-Za-z0-9][A-Za-z0-9._-]*$", description: "Absent: licet chooses among the pools that the token and the user may use (rule K8). During an upgrade that is refused as `unsupported` until the cluster has adopted this version's rules.", x-go-type-skip-optional-pointer: true}
        product: {$ref: "#/components/schemas/Name"}
        vendor: {type: string, minLength: 1, maxLength: 64, pattern: "^[A-Za-z0-9][A-Za-z0-9._-]*$", description: "Whose product is meant, if the request names no pool and several vendors have one of this name.", x-go-type-skip-optional-pointer: true}
        vendor_keys:
          type: array
          maxItems: 64
          description: The ids of the vendor keys that the program trusts. licet chooses only among the pools of their vendors, and among the contracts whose seats they can prove, if there are any.
          items: {$ref: "#/components/schemas/KeyID"}
          x-go-type: "[]string"
          x-go-type-skip-optional-pointer: true
        user: {$ref: "#/components/schemas/User"}
        client: {$ref: "#/components/schemas/ClientName"}
        count: {type: integer, format: uint64, minimum: 1, maximum: 1000000000, description: "How many seats, all or none (rule K5); default 1.", x-go-type-skip-optional-pointer: true}
        ttl: {type: integer, format: uint32, minimum: 1, maximum: 2592000, description: "In seconds; the pool's default if it is absent.", x-go-type-skip-optional-pointer: true}
        project: {type: string, minLength: 1, maxLength: 254, description: "The project, for products with mono or team tokens (rule T1).", x-go-type-skip-optional-pointer: true}
        groups:
          type: array
          maxItems: 64
          description: The groups that the user is in. Only a pool with `trust_caller_groups` believes it (rule W2).
          items: {$ref: "#/components/schemas/Name"}
          x-go-type: "[]string"
          x-go-type-skip-optional-pointer: true
        cost_centre: {type: string, minLength: 1, maxLength: 64, description: "Who pays for the seats, for reports. During an upgrade it is refused as `unsupported` until the cluster has adopted this version's rules.", x-go-type-skip-optional-pointer: true}
        seat: {type: string, minLength: 1, maxLength: 64, pattern: "^[A-Za-z0-9][A-Za-z0-9._-]*$", description: The name or number of the one own seat that will do (rule V6). During an upgrade it is refused like `cost_centre`., x-go-type-skip-optional-pointer: true}
        job: {type: string, minLength: 1, maxLength: 254, description: "What lists call the job, such as the address of its page. During an upgrade it is refused like `cost_centre`.", x-go-type-skip-optional-pointer: true}
        borrow_days: {type: integer, format: uint32, minimum: 1, maximum: 3650, description: Borrows the seats for this many days (rule K4). 3650 asks for as many as the pool and the contract allow., x-go-type-skip-optional-pointer: true}
        replaces: {$ref: "#/components/schemas/Replaced"}
        fingerprint: {type: string, minLength: 64, maxLength: 64, pattern: "^[0-9a-f]{64}$", description: "A hash that identifies this machine. The borrow is locked to it, and replaces the borrow that the user already has here (rules K11, K12). During an upgrade it is refused like `cost_centre`.", x-go-type-skip-optional-pointer: true}
        portable: {type: boolean, default: false, description: The borrow is for another machine than that of `fingerprint`. It is locked only if the contract demands that., x-go-type-skip-optional-pointer: true}
        move: {type: boolean, default: false, description: "Takes the place of the user's oldest borrow on another machine, which counts as an early return (rule K13). It needs `fingerprint`.", x-go-type-skip-optional-pointer: true}
        queue: {type: boolean, default: false, description: Waits in the queue if no seats are free (rule Q1)., x-go-type-skip-optional-pointer: true}
        head_start: {type: integer, format: uint32, minimum: 1, maximum: 2592000, description: "A priority: the request stands in the queue as if it had come this many seconds earlier. The pool or the token must allow it (rule Q8).", x-go-type-skip-optional-pointer: true}
        released: {type: string, format: date-time, description: "When the program that asks was released, for contracts that cover releases up to a day (rule C7).", minLength: 20, maxLength: 35}
      example: {pool: design, product: cad, user: ann@acme.example, client: ws-17}
    Replaced:
      type: object
      additionalProperties: false
      description: A lease whose place the new one takes, ahead of the queue (rule K9). It must be for the same user, machine and product. If the checkout is refused, or has to wait, that lease stays.
      required: [lease, handle]
      properties:
        lease: {type: integer, format: uint64, minimum: 1, maximum: 9007199254740991}
        handle: {$ref: "#/components/schemas/Handle"}
      example: {lease: 42, handle: bm90LXNlY3JldC1qdXN0LWFuLWV4}
    User: {description: "The user of the seats, in any spelling (rule N1); an e-mail address if restrictions or reservations name domains or addresses.", type: string, minLength: 1, maxLength: 254, x-go-type: string}
    ClientName: {description: The host or device on which the seats are used., type: string, minLength: 1, maxLength: 254, x-go-type: string}
    Handle: {description: The secret that came with a lease or ticket (rule K6)., type: string, minLength: 1, maxLength: 128, x-go-type: string}
    CheckoutDone:
      type: object
      additionalProperties: false
      description: Either a lease or a ticket.
      properties:
        lease: {$ref: "#/components/schemas/Lease"}
        ticket: {$ref: "#/components/schemas/Ticket"}
        asked: {type: string, description: "The hash of the request as the node received it, if you set `Licet-Prove` (rule C6). docs/formats.md has its form.", x-go-type-skip-optional-pointer: true}
      example:
        lease: {id: 42, pool: design, product: cad, user: ann@acme.example, client: ws-17, count: 1, ttl: 300, since: "2026-09-01T08:00:00Z", ends: "2026-09-01T08:05:00Z", borrow: false, lingering: false, renewals: 0, handle: bm90LXNlY3JldC1qdXN0LWFuLWV4}
    Explanation:
      type: object
      additionalProperties: false
      required: [granted, conditions]
      properties:
        granted: {type: boolean, description: The checkout would be granted now.}
        conditions:
          type: array
          items: {$ref: "#/components/schemas/Condition"}
        pool: {type: string, description: "If the request names no pool: the one that would serve it, or whose refusal it would get. `conditions` are this pool's.", x-go-type-skip-optional-pointer: true}
        pools:
          type: array
          items: {$ref: "#/components/schemas/PoolAnswer"}
          description: "If the request names no pool: the answer of each, in the order in which licet tries them."
          x-go-type-skip-optional-pointer: true
      example:
        granted: false
        conditions:
          - {name: pool, outcome: holds}
          - name: active
            outcome: fails
            code: pool_inactive
            detail: Pool design is not active.
            facts: {pool: design}
          - {name: seats, outcome: not_checked}
    PoolAnswer:
      type: object
      additionalProperties: false
      required: [pool, granted, conditions]
      properties:
        pool: {$ref: "#/components/schemas/Name"}
        granted: {type: boolean, description: This pool has the seats for the request.}
        conditions:
          type: array
          items: {$ref: "#/components/schemas/Condition"}
    ConditionOutcome:
      description: "`not_checked`: the condition has no meaning because an earlier one failed."
      type: string
      enum: [holds, fails, not_checked]
    Condition:
      type: object
      additionalProperties: false
      required: [name, outcome]
      properties:
        name: {type: string}
        outcome: {$ref: "#/components/schemas/ConditionOutcome"}
        code: {type: string, description: The code of the denial., pattern: "^[a-z][a-z_]*$", x-go-type-skip-optional-pointer: true}
        detail: {type: string, x-go-type-skip-optional-pointer: true}
        next: {type: string, x-go-type-skip-optional-pointer: true}
        facts:
          type: object
          additionalProperties:
            oneOf:
              - {type: integer, format: int64}
              - {type: string}
          x-go-type-skip-optional-pointer: true
    BulkItem:
      type: object
      additionalProperties: false
      description: Exactly one of the three.
      minProperties: 1
      maxProperties: 1
      properties:
        checkout: {$ref: "#/components/schemas/Checkout"}
        renew: {$ref: "#/components/schemas/LeaseRenewal"}
        check_in: {$ref: "#/components/schemas/LeaseReturn"}
    Bulk:
      type: object
      additionalProperties: false
      required: [items]
      properties:
        items:
          type: array
          minItems: 1
          maxItems: 1000
          items: {$ref: "#/components/schemas/BulkItem"}
      example:
        items:
          - check_in: {lease: 41, handle: bm90LXNlY3JldC1qdXN0LWFuLWV4}
          - checkout: {pool: design, product: cad, user: ann@acme.example, client: ws-17}
    BulkResult:
      type: object
      additionalProperties: false
      description: The result of an item; exactly one of these.
      minProperties: 1
      maxProperties: 1
      properties:
        lease: {$ref: "#/components/schemas/Lease"}
        ticket: {$ref: "#/components/schemas/Ticket"}
        renewed: {$ref: "#/components/schemas/Renewed"}
        returned: {$ref: "#/components/schemas/LeaseEnded"}
        problem: {$ref: "#/components/schemas/Problem"}
    BulkDone:
      type: object
      additionalProperties: false
      required: [results]
      properties:
        results:
          type: array
          items: {$ref: "#/components/schemas/BulkResult"}
      example:
        results:
          - returned: {lease: 41, already: false}
          - lease: {id: 42, pool: design, product: cad, user: ann@acme.example, client: ws-17, count: 1, ttl: 300, since: "2026-09-01T08:00:00Z", ends: "2026-09-01T08:05:00Z", borrow: false, lingering: false, renewals: 0, handle: bm90LXNlY3JldC1qdXN0LWFuLWV4}
    EndpointList:
      type: object
      additionalProperties: false
      required: [endpoints]
      properties:
        endpoints:
          type: array
          items: {type: string}
      example:
        endpoints: ["https://lyon.acme.example:7001"]
    Member:
      type: object
      additionalProperties: false
      description: A member, as the node that you ask sees it.
      required: [id, address, voter, leader, healthy]
      properties:
        id: {$ref: "#/components/schemas/NodeID"}
        site: {type: string, x-go-type-skip-optional-pointer: true}
        address: {type: string, description: Where other nodes reach it.}
        http: {type: string, description: Where it serves this interface., x-go-type-skip-optional-pointer: true}
        version: {type: string, x-go-type-skip-optional-pointer: true}
        voter: {type: boolean, description: False until it has caught up.}
        replica: {type: boolean, description: It never gets a vote., x-go-type-skip-optional-pointer: true}
        leader: {type: boolean}
        healthy: {type: boolean, description: It answers and keeps up.}
        last_contact_ms: {type: integer, format: int64, minimum: 0, description: How long ago it heard from the leader.}
        index: {type: integer, format: uint64, minimum: 0, description: The last entry in its log.}
        clock_offset_ms: {type: integer, format: int64, description: "How far its clock is ahead of the asked node's; absent if it does not answer."}
        certificate_ends: {type: string, format: date-time, description: When the first of its certificates ends.}
        safeguards: {$ref: "#/components/schemas/Safeguards"}
        rollback: {$ref: "#/components/schemas/Rollback"}
        miscounted: {type: string, description: "The counts that it has found wrong, separated by commas. Absent once the cluster has counted anew.", x-go-type-skip-optional-pointer: true}
    Safeguards:
      type: object
      additionalProperties: false
      description: What a member keeps for a disaster.
      required: [backup_every_seconds]
      properties:
        backup: {type: string, format: date-time, description: When it wrote its newest backup.}
        backup_every_seconds: {type: integer, format: uint64, minimum: 0, description: 0 if it writes no backups.}
        backup_fault: {type: string, description: Why its last attempt failed., x-go-type-skip-optional-pointer: true}
        recovery_file: {type: string, format: date-time, description: When a recovery file was last written there.}
        recovery_file_outdated: {type: boolean, description: Keys have changed since., x-go-type-skip-optional-pointer: true}
        has_authority: {type: boolean, description: "It holds the key of the cluster's authority.", x-go-type-skip-optional-pointer: true}
        copies: {type: boolean, description: It is set up to copy its backups off the machine., x-go-type-skip-optional-pointer: true}
        copy: {type: string, format: date-time, description: When it last did so.}
        copy_fault: {type: string, description: Why its last copy failed., x-go-type-skip-optional-pointer: true}
    Rollback:
      type: object
      additionalProperties: false
      description: Whether the cluster can go back to the version before its last upgrade.
      required: [version]
      properties:
        version: {type: string}
        closed_by: {type: string, description: What closed the way back; absent while it is open., x-go-type-skip-optional-pointer: true}
        closed: {type: string, format: date-time}
    MemberList:
      type: object
      additionalProperties: false
      required: [members]
      properties:
        leader: {type: string, description: "The leader's id.", x-go-type-skip-optional-pointer: true}
        members:
          type: array
          items: {$ref: "#/components/schemas/Member"}
          description: Sorted by id.
      example:
        leader: lyon
        members:
          - {id: bordeaux, site: bordeaux, address: "127.0.0.1:7101", http: "http://127.0.0.1:7001", voter: true, leader: false, healthy: true, last_contact_ms: 12, index: 1742, clock_offset_ms: -3}
          - {id: lyon, site: lyon, address: "127.0.0.1:7102", http: "http://127.0.0.1:7002", voter: true, leader: true, healthy: true, last_contact_ms: 0, index: 1742}
    Transfer:
      type: object
      additionalProperties: false
      properties:
        to: {$ref: "#/components/schemas/NodeID"}
      example: {to: lyon}
    ClockChange:
      type: object
      additionalProperties: false
      properties:
        forward: {type: boolean, description: "Follow clocks that have jumped ahead, although that ends contracts.", x-go-type-skip-optional-pointer: true}
      example: {forward: false}
    ClockSet:
      type: object
      additionalProperties: false
      required: [from, to]
      properties:
        from: {type: string, format: date-time}
        to: {type: string, format: date-time, description: The same as `from` if there was nothing to do.}
        contracts:
          type: array
          items: {$ref: "#/components/schemas/Name"}
          description: The first 100 contracts that serve again; with `forward`, those whose revision ends.
          x-go-type-skip-optional-pointer: true
        borrows: {type: integer, format: uint64, minimum: 0, description: How many borrows keep a date that has not come yet., x-go-type-skip-optional-pointer: true}
      example:
        from: "2027-09-01T08:00:00Z"
        to: "2026-09-01T08:00:00Z"
        contracts: [acme-2026]
    ClockSetback:
      type: object
      additionalProperties: false
      description: The cluster's time was set back (rule D5).
      required: [row, from, to]
      properties:
        row: {type: integer, format: uint64, minimum: 1, description: The row of the audit trail that tells of it.}
        from: {type: string, format: date-time}
        to: {type: string, format: date-time}
    JoinTokenRequest:
      type: object
      additionalProperties: false
      required: [node]
      properties:
        node: {$ref: "#/components/schemas/NodeID"}
        ttl_seconds: {type: integer, format: uint64, minimum: 60, maximum: 86400, default: 3600, description: How long the token is valid.}
      example: {node: quimper, ttl_seconds: 3600}
    JoinToken:
      type: object
      additionalProperties: false
      required: [node, token, expires]
      properties:
        node: {$ref: "#/components/schemas/NodeID"}
        token: {type: string}
        expires: {type: string, format: date-time}
      example: {node: quimper, token: licet-join-v1.2Zk…, expires: "2026-09-01T09:00:00Z"}
    GossipKeyID: {description: "The first digits of a gossip key's hash.", type: string, pattern: "^[0-9a-f]{12}$"}
    MemberGossipKey:
      type: object
      additionalProperties: false
      required: [id, answers]
      properties:
        id: {$ref: "#/components/schemas/NodeID"}
        answers: {type: boolean, description: "If false, the keys are not known."}
        key: {type: string, description: The key that it encrypts with; absent if gossip is not encrypted., x-go-type-skip-optional-pointer: true}
        other: {type: string, description: Another key that it accepts during a rotation., x-go-type-skip-optional-pointer: true}
        generation: {type: integer, format: uint64, minimum: 0, description: Rises with each step of each rotation; 0 is the key in the configuration., x-go-type-skip-optional-pointer: true}
    GossipKeyList:
      type: object
      additionalProperties: false
      required: [members]
      properties:
        members:
          type: array
          items: {$ref: "#/components/schemas/MemberGossipKey"}
          description: Sorted by id.
      example:
        members:
          - {id: bordeaux, answers: true, key: 5f70bf18a086, generation: 3}
          - {id: lyon, answers: true, key: 5f70bf18a086, generation: 3}
          - {id: paris, answers: false}
    MissedMember:
      type: object
      additionalProperties: false
      required: [id, reason]
      properties:
        id: {$ref: "#/components/schemas/NodeID"}
        reason: {type: string}
    GossipKeyRotation:
      type: object
      additionalProperties: false
      required: [key, generation, reached]
      properties:
        key: {$ref: "#/components/schemas/GossipKeyID"}
        generation: {type: integer, format: uint64, minimum: 0}
        reached:
          type: array
          items: {$ref: "#/components/schemas/NodeID"}
          description: The members that have the key.
        missed:
          type: array
          items: {$ref: "#/components/schemas/MissedMember"}
          description: The members that did not answer. They get the key when they do.
          x-go-type-skip-optional-pointer: true
      example:
        key: 5f70bf18a086
        generation: 3
        reached: [bordeaux, lyon]
        missed:
          - {id: paris, reason: connection refused}
    SigningKey:
      type: object
      additionalProperties: false
      required: [id, state]
      properties:
        id: {$ref: "#/components/schemas/KeyID"}
        state: {$ref: "#/components/schemas/SigningKeyState"}
        stops:
          type: array
          items: {type: string}
          description: "In the answer to a retirement: the contracts whose seats the vendors' programs refuse until they are signed anew."
    SigningKeyState:
      description: Signatures of a former key are valid; those of a retired one are not.
      type: string
      enum: [current, former, retired]
    SigningKeyHolder:
      type: object
      additionalProperties: false
      required: [id, answers, current]
      properties:
        id: {$ref: "#/components/schemas/NodeID"}
        answers: {type: boolean}
        current: {type: boolean, description: It has the private half of the current key.}
    SigningKeyList:
      type: object
      additionalProperties: false
      required: [keys, members]
      properties:
        keys:
          type: array
          items: {$ref: "#/components/schemas/SigningKey"}
          description: The newest first.
        members:
          type: array
          items: {$ref: "#/components/schemas/SigningKeyHolder"}
          description: Sorted by id.
      example:
        keys:
          - {id: 6a3803d5f059902a, state: current}
        members:
          - {id: bordeaux, answers: true, current: true}
    SigningKeyRotation:
      type: object
      additionalProperties: false
      required: [key, reached]
      properties:
        key: {$ref: "#/components/schemas/KeyID"}
        reached:
          type: array
          items: {$ref: "#/components/schemas/NodeID"}
          description: The members that have the key.
        missed:
          type: array
          items: {$ref: "#/components/schemas/MissedMember"}
          description: The members that did not answer. They get the key when they do.
          x-go-type-skip-optional-pointer: true
      example:
        key: 6a3803d5f059902a
        reached: [bordeaux, lyon]
        missed:
          - {id: paris, reason: connection refused}
    Restored:
      type: object
      additionalProperties: false
      required: [cluster, node, created, index, digest, now_index, now_digest]
      properties:
        cluster: {type: string, description: The cluster that wrote the backup.}
        node: {type: string, description: The node that wrote it.}
        created: {type: string, format: date-time}
        index: {type: integer, format: uint64, minimum: 0, description: The Raft index of the backup.}
        digest: {type: string, description: The digest of the backup.}
        now_index: {type: integer, format: uint64, minimum: 0, description: The Raft index of the restored state.}
        now_digest: {type: string, description: The digest of the restored state.}
      example: {cluster: 01K4JQ2V9M4QH8M3T2W6R5E7YA, node: lyon, created: "2026-09-01T08:01:00Z", index: 1742, digest: 5f0c, now_index: 9134, now_digest: a3d1}
    ShareChange:
      type: object
      additionalProperties: false
      required: [areas, products]
      properties:
        areas: {$ref: "#/components/schemas/Quantities"}
        products: {$ref: "#/components/schemas/Quantities"}
      example:
        areas: {primary: 100}
        products: {cad: 20}
    ShareLine:
      type: object
      additionalProperties: false
      required: [of, name, share, taken]
      properties:
        of: {type: string, description: area or product.}
        name: {type: string}
        share: {type: integer, format: uint64, minimum: 0}
        taken: {type: integer, format: uint64, minimum: 0}
      example: {of: product, name: cad, share: 20, taken: 12}
    Share:
      type: object
      additionalProperties: false
      required: [contract, site, lines]
      properties:
        contract: {type: string}
        site: {type: string}
        lines:
          type: array
          items: {$ref: "#/components/schemas/ShareLine"}
        revision: {$ref: "#/components/schemas/Revision"}
      example:
        contract: acme
        site: lyon
        lines: []
    ShareList:
      type: object
      additionalProperties: false
      required: [shares]
      properties:
        shares:
          type: array
          items: {$ref: "#/components/schemas/Share"}
      example:
        shares: []
    ContractImport:
      type: object
      additionalProperties: false
      required: [document]
      properties:
        document: {description: "The signed contract, with the binding to this cluster if there is one, as `licet vendor sign` writes them.", type: string, minLength: 1, maxLength: 262144}
      example: {document: licet-contract-v1.9f86d081884c7d65.eyJpZCI6ImFjbWUtMjAyNiJ9.c2lnbmF0dXJl}
    ContractArea:
      type: object
      additionalProperties: false
      required: [max, allocated, free, over]
      properties:
        max: {$ref: "#/components/schemas/Count"}
        allocated: {type: integer, format: uint64, minimum: 0, description: "The total for the contract's instances."}
        free: {$ref: "#/components/schemas/Count"}
        over: {type: integer, format: uint64, minimum: 0, description: By how much `allocated` exceeds `max` (rule C4).}
    Model:
      description: How a product's seats are counted.
      type: string
      enum: [floating, mono, team]
    Product:
      type: object
      additionalProperties: false
      required: [quantity, overdraft, promised, used, over, overdrawn]
      properties:
        model:
          type: string
          enum: [floating, mono, team]
          description: How its seats are counted; absent if pools have the product but the contract no longer does.
          x-go-type-skip-optional-pointer: true
        quantity: {$ref: "#/components/schemas/Count"}
        overdraft: {$ref: "#/components/schemas/Count"}
        promised: {type: integer, format: uint64, minimum: 0, description: Seats that pools promise (rule P1).}
        used: {type: integer, format: uint64, minimum: 0, description: Seats that pools have in use.}
        over: {type: integer, format: uint64, minimum: 0, description: By how much `promised` exceeds `quantity` (rule C4).}
        overdrawn: {type: integer, format: uint64, minimum: 0, description: By how much `used` exceeds `quantity` (rule P7).}
        updates_until: {type: string, format: date-time, description: Releases before this moment are covered (rule C7); absent if all are.}
        extra:
          type: array
          items: {$ref: "#/components/schemas/ExtraSeats"}
          description: More seats for a time. `quantity` includes those of the present.
        terms: {$ref: "#/components/schemas/Terms"}
    Terms:
      type: object
      additionalProperties: false
      description: The conditions under which the vendor sells a product (rule C8).
      properties:
        seat: {type: string, description: "What counts as one seat: person_machine, person or machine. Absent if each session does.", x-go-type-skip-optional-pointer: true}
        sessions: {type: integer, format: uint32, minimum: 1, description: The most sessions that share one seat., x-go-type-skip-optional-pointer: true}
        uses: {type: string, description: The product whose units a seat takes., x-go-type-skip-optional-pointer: true}
        cost: {type: integer, format: uint64, minimum: 1, description: How many units a seat takes., x-go-type-skip-optional-pointer: true}
        idle_minutes: {type: integer, format: uint32, minimum: 1, description: The least idle time after which you may take a seat back., x-go-type-skip-optional-pointer: true}
        borrow_days: {type: integer, format: uint32, minimum: 0, description: The longest borrow. 0 forbids borrowing. Absent if the vendor leaves borrowing to you.}
        early_return: {type: boolean, description: "With `borrow_days`, whether a borrow can end early.", x-go-type-skip-optional-pointer: true}
        moves: {type: integer, format: uint32, minimum: 0, description: "How many borrowed seats can be moved, returned early or revoked in 12 calendar months. If it is present, each borrow is locked to its machine."}
        values:
          type: object
          additionalProperties: {type: string}
          description: The vendor's own, which reach the program with its seat.
          x-go-type-skip-optional-pointer: true
    ExtraSeats:
      type: object
      additionalProperties: false
      required: [quantity, start, expiry]
      properties:
        quantity: {$ref: "#/components/schemas/Count"}
        start: {type: string, format: date-time}
        expiry: {type: string, format: date-time}
    Contract:
      type: object
      additionalProperties: false
      required: [id, revision, customer, email, start, expiry, grace_days, ends, ended, over_allocated, areas, products, vendor_key, vendor_key_revoked]
      properties:
        id: {$ref: "#/components/schemas/ContractName"}
        vendor: {type: string, description: The name of its vendor; absent if the cluster has only its unnamed first one., x-go-type-skip-optional-pointer: true}
        revision: {type: integer, format: uint64, minimum: 1}
        customer: {type: string}
        email: {type: string, description: The address of the one responsible person.}
        start: {type: string, format: date-time}
        expiry: {type: string, format: date-time}
        grace_days: {type: integer, format: uint32, minimum: 0, maximum: 3650, description: How many days everything still works after the expiry.}
        ends: {type: string, format: date-time, description: When everything stops (rule C5).}
        ended: {type: boolean, description: Expiry and grace have passed (rule C5).}
        trial_days: {type: integer, format: uint32, minimum: 1, maximum: 3650, description: "It is a trial, which lasts for so many days from when the cluster got it.", x-go-type-skip-optional-pointer: true}
        waits: {type: boolean, description: "It has not started yet. If an earlier revision is in force, that goes on until then (rule C3).", x-go-type-skip-optional-pointer: true}
        next: {$ref: "#/components/schemas/NextRevision"}
        later:
          type: array
          items: {$ref: "#/components/schemas/NextRevision"}
          description: The revisions that wait behind `next`, by their start.
          x-go-type-skip-optional-pointer: true
        dropped:
          type: array
          items: {type: integer, format: uint64, minimum: 1}
          description: The waiting revisions that this one replaced; only in the answer to an import.
          x-go-type-skip-optional-pointer: true
        losses:
          type: array
          items: {$ref: "#/components/schemas/PoolLoss"}
          description: What the pools that you may list lose by this revision; only in the dry run of an import.
          x-go-type-skip-optional-pointer: true
        over_allocated: {type: boolean, description: "An area is allocated, or a product promised, beyond what the contract grants (rule C4)."}
        areas:
          type: object
          additionalProperties: {$ref: "#/components/schemas/ContractArea"}
          description: All areas that are granted or allocated, by name.
        products:
          type: object
          additionalProperties: {$ref: "#/components/schemas/Product"}
          description: By name.
        vendor_key: {type: string, description: "The id of the vendor's key that signed it."}
        vendor_key_revoked: {type: boolean, description: That key has been revoked. The contract goes on.}
        cluster_key: {type: string, description: "The id of the cluster's key for which the vendor signed the contract (rule C6); absent if it is for any cluster.", x-go-type-skip-optional-pointer: true}
        unproven: {type: boolean, description: "The cluster can't prove that it has that key or a later one. Programs that ask for proofs refuse its seats.", x-go-type-skip-optional-pointer: true}
        document: {type: string, description: The signed contract; not in lists., x-go-type-skip-optional-pointer: true}
      example:
        id: acme-2026
        revision: 1
        customer: Acme SA
        email: licenses@acme.example
        start: "2026-01-01T00:00:00Z"
        expiry: "2026-12-31T00:00:00Z"
        grace_days: 14
        ends: "2027-01-14T00:00:00Z"
        ended: false
        over_allocated: false
        areas:
          primary: {max: 30, allocated: 25, free: 5, over: 0}
        products:
          cad: {model: floating, quantity: 10, overdraft: 0, promised: 10, used: 2, over: 0, overdrawn: 0}
        vendor_key: 9f86d081884c7d65
        vendor_key_revoked: false
    ContractUsage:
      type: object
      additionalProperties: false
      required: [contract, from, until, products, document]
      properties:
        contract: {$ref: "#/components/schemas/ContractName"}
        from: {type: string, format: date-time, description: "The beginning of the month, or when the cluster began to count."}
        until: {type: string, format: date-time, description: "The end of the month, or the present."}
        products:
          type: object
          additionalProperties: {$ref: "#/components/schemas/PeakUsage"}
          description: By name.
        set_back: {type: string, format: date-time, description: "The cluster's time was set back, or a client noticed that the cluster had gone on from an older copy of its data. Seats may have been in use that the page does not count."}
        clock_setbacks:
          type: array
          items: {$ref: "#/components/schemas/ClockSetback"}
          description: Those that concern this month. The document has only `set_back`.
          x-go-type-skip-optional-pointer: true
        detailed_from: {type: string, format: date-time, description: "When `seat_seconds` and `areas` begin. Absent, like them, for months before the cluster recorded them."}
        areas:
          type: object
          additionalProperties: {$ref: "#/components/schemas/PeakUsage"}
          description: The active accounts of each area, over all instances.
          x-go-type-skip-optional-pointer: true
        document: {type: string, description: "The peaks of the products, signed by the cluster. Verifiers of every version accept it."}
        full_document: {type: string, description: The same with seat hours and accounts. Send it together with `document` and `proof`., x-go-type-skip-optional-pointer: true}
        proof: {type: string, description: "Leads from the vendor's key to the document (rule C6); absent if the contract is for any cluster.", x-go-type-skip-optional-pointer: true}
      example:
        contract: acme-2026
        from: "2026-06-01T00:00:00Z"
        until: "2026-07-01T00:00:00Z"
        products:
          cad: {peak: 12, overdraft: 2}
        document: licet-usage-v1.6a3803d5f059902a.e30.c2lnbmF0dXJl
    PeakUsage:
      type: object
      additionalProperties: false
      required: [peak, overdraft]
      properties:
        peak: {type: integer, format: uint64, minimum: 0, description: The most seats in use at the same time.}
        overdraft: {type: integer, format: uint64, minimum: 0, description: "By how many they exceeded the contract's quantity at most."}
        seat_seconds: {type: integer, format: uint64, minimum: 0, description: "The seats of a product in use, multiplied by their time. 3,600 make one seat hour. Absent if 0.", x-go-type-skip-optional-pointer: true}
        peak_units: {type: integer, format: uint64, minimum: 0, description: "The most units that a product's seats took at the same time (rule U2). Absent if 0.", x-go-type-skip-optional-pointer: true}
        unit_seconds: {type: integer, format: uint64, minimum: 0, description: "Those units, multiplied by their time. Absent if 0.", x-go-type-skip-optional-pointer: true}
        early_returns: {type: integer, format: uint64, minimum: 0, description: The borrowed seats that came back before their tokens expired. Absent if 0., x-go-type-skip-optional-pointer: true}
        freed_dark: {type: integer, format: uint64, minimum: 0, description: The seats that were freed because an operator declared their site dark (rule S5). Absent if 0., x-go-type-skip-optional-pointer: true}
        returned_seconds: {type: integer, format: uint64, minimum: 0, description: "The time that these had left, for which copies of their tokens still work. Absent if 0.", x-go-type-skip-optional-pointer: true}
    NextRevision:
      type: object
      additionalProperties: false
      description: A revision that waits for its start (rule C3).
      required: [revision, start, expiry, ends]
      properties:
        revision: {type: integer, format: uint64, minimum: 1}
        start: {type: string, format: date-time}
        expiry: {type: string, format: date-time}
        ends: {type: string, format: date-time}
    ContractList:
      type: object
      additionalProperties: false
      required: [contracts]
      properties:
        contracts:
          type: array
          items: {$ref: "#/components/schemas/Contract"}
        next: {type: string, description: The `after` of the next page; absent on the last one., x-go-type-skip-optional-pointer: true}
    CustomerOrder:
      type: object
      additionalProperties: false
      required: [document]
      properties:
        document: {description: "The signed contract, with the binding to this cluster if there is one, as `licet vendor sign` writes them.", type: string, minLength: 1, maxLength: 262144}
        existing: {type: boolean, description: "The contract is a further purchase of the customer who already has its name. Without this, such a contract is refused.", x-go-type-skip-optional-pointer: true}
        pool: {type: string, minLength: 1, maxLength: 64, pattern: "^[A-Za-z0-9][A-Za-z0-9._-]*$", description: "The name of a new pool; absent: the contract's id.", x-go-type-skip-optional-pointer: true}
        size: {type: integer, format: uint64, minimum: 1, maximum: 1000000000, description: "The pool's size; absent: all that the contract grants.", x-go-type-skip-optional-pointer: true}
        valid_until: {type: string, format: date-time, minLength: 20, maxLength: 35, description: "When the pool ends; absent: a new pool ends with the contract."}
        fixed: {type: boolean, description: "Only operators may change the pool's size and end (rule M5).", x-go-type-skip-optional-pointer: true}
        person: {type: string, minLength: 1, maxLength: 254, description: "The company account of the customer's first administrator, who then gets no secret.", x-go-type-skip-optional-pointer: true}
      example: {document: licet-contract-v1.9f86d081884c7d65.eyJpZCI6ImFjbWUtMjAyNiJ9.c2lnbmF0dXJl, fixed: true}
    CustomerSetup:
      type: object
      additionalProperties: false
      description: "`administrator` signs in to the console, and `desktops` goes into the connection file. Each is absent unless you made it with this document."
      required: [customer, contract, repeated, pools]
      properties:
        customer: {type: string}
        contract: {$ref: "#/components/schemas/ContractName"}
        repeated: {type: boolean, description: "An earlier request has done everything, and this one changed nothing."}
        pools:
          type: array
          items: {$ref: "#/components/schemas/Pool"}
          description: The pools of the contract.
        without_pool:
          type: array
          items: {$ref: "#/components/schemas/Name"}
          description: The document's products that none of these pools has.
          x-go-type-skip-optional-pointer: true
        administrator: {$ref: "#/components/schemas/Token"}
        desktops: {$ref: "#/components/schemas/Token"}
      example:
        customer: Acme SA
        contract: acme-2026
        repeated: true
        pools: []
    Customer:
      type: object
      additionalProperties: false
      description: Seats and accounts are those of the contracts in force. Units count as seats.
      required: [name, due, ended, contract, trial, seats, used, accounts, active, refusals]
      properties:
        name: {type: string}
        due: {type: string, format: date-time, description: "The next expiry of a contract, after the renewals that are loaded, or `valid_until` of a pool. With `ended`, the last one."}
        ended: {type: boolean, description: "Everything has ended, with its grace."}
        contract: {$ref: "#/components/schemas/ContractName"}
        pool: {type: string, description: "The pool that is due, if it ends before its contract.", x-go-type-skip-optional-pointer: true}
        trial: {type: boolean, description: The contract that is due is a trial.}
        seats: {type: integer, format: uint64, minimum: 0}
        used: {type: integer, format: uint64, minimum: 0, description: Seats in use now.}
        accounts: {type: integer, format: uint64, minimum: 0}
        active: {type: integer, format: uint64, minimum: 0, description: Active accounts.}
        refusals: {type: integer, format: uint64, minimum: 0, description: "Checkouts that its pools denied in the last 30 days, as far as the settings `usage_hours` and `usage_limit` keep them."}
      example: {name: Acme SA, due: "2027-01-01T00:00:00Z", ended: false, contract: acme-2026, trial: false, seats: 10, used: 7, accounts: 0, active: 0, refusals: 3}
    CustomerList:
      type: object
      additionalProperties: false
      required: [customers]
      properties:
        customers:
          type: array
          items: {$ref: "#/components/schemas/Customer"}
        next: {type: string, description: The `after` of the next page; absent on the last one., x-go-type-skip-optional-pointer: true}
    ScimUser:
      type: object
      additionalProperties: false
      description: An account in SCIM's format. licet does not keep other attributes that a provider sends.
      required: [schemas, id]
      properties:
        schemas:
          type: array
          items: {type: string}
        id: {type: string, description: It stays the same as long as the account exists., x-go-name: ID}
        userName: {type: string, description: "The account's name.", x-go-type-skip-optional-pointer: true}
        active: {type: boolean, description: "The account is not blocked, or only until its next login (rule A9)."}
        externalId: {type: string, description: "The directory's own id for the user.", x-go-name: ExternalID, x-go-type-skip-optional-pointer: true}
        name: {$ref: "#/components/schemas/ScimName"}
        displayName: {type: string, x-go-type-skip-optional-pointer: true}
        emails:
          type: array
          maxItems: 16
          items: {$ref: "#/components/schemas/ScimEmail"}
          x-go-type-skip-optional-pointer: true
        meta: {$ref: "#/components/schemas/ScimMeta"}
        urn:licet:scim:Login:
          allOf:
            - {$ref: "#/components/schemas/Login"}
          x-go-name: Login
      example:
        schemas: ["urn:ietf:params:scim:schemas:core:2.0:User"]
        id: mf0t4-YW5u
        userName: ann
        active: true
        name: {familyName: Acker, givenName: Ann}
        emails:
          - {value: ann@acme.example, type: work, primary: true}
        meta: {resourceType: User, created: "2026-09-01T08:01:00Z", lastModified: "2026-09-01T08:01:00Z", location: /scim/v2/instances/1/primary/Users/mf0t4-YW5u}
    ScimName:
      type: object
      additionalProperties: false
      properties:
        formatted: {type: string, x-go-type-skip-optional-pointer: true}
        familyName: {type: string, x-go-type-skip-optional-pointer: true}
        givenName: {type: string, x-go-type-skip-optional-pointer: true}
        middleName: {type: string, x-go-type-skip-optional-pointer: true}
        honorificPrefix: {type: string, x-go-type-skip-optional-pointer: true}
        honorificSuffix: {type: string, x-go-type-skip-optional-pointer: true}
    ScimEmail:
      type: object
      additionalProperties: false
      required: [value]
      properties:
        value: {type: string}
        type: {type: string, description: For example `work`., x-go-type-skip-optional-pointer: true}
        primary: {type: boolean, x-go-type-skip-optional-pointer: true}
        display: {type: string, x-go-type-skip-optional-pointer: true}
    ScimMeta:
      type: object
      additionalProperties: false
      required: [resourceType, created, lastModified, location]
      properties:
        resourceType:
          type: string
          enum: [User]
          x-go-type: string
        created: {type: string, format: date-time}
        lastModified: {type: string, format: date-time, description: When it was last changed.}
        location: {type: string, description: "The user's path."}
    ScimUserList:
      type: object
      additionalProperties: false
      required: [schemas, totalResults, startIndex, itemsPerPage, Resources]
      properties:
        schemas:
          type: array
          items: {type: string}
        totalResults: {type: integer, minimum: 0, description: How many match.}
        startIndex: {type: integer, minimum: 1}
        itemsPerPage: {type: integer, minimum: 0, description: How many this page has.}
        Resources:
          type: array
          items: {$ref: "#/components/schemas/ScimUser"}
    ScimUserRequest:
      description: A user (RFC 7643, section 4.1). licet uses `userName` and `active`, keeps `name`, `emails`, `displayName` and `externalId`, and ignores other attributes. Without `active`, a new user is active and an existing one stays as it is. Attribute names can be in upper or lower case.
      x-go-type: map[string]any
      type: object
      additionalProperties: {nullable: true}
      required: [userName]
      properties:
        userName: {type: string, minLength: 1, maxLength: 254}
        active: {nullable: true, description: "true or false, also as a string; null counts as absent."}
      example:
        schemas: ["urn:ietf:params:scim:schemas:core:2.0:User"]
        userName: ann@acme.example
        active: true
    ScimPatch:
      description: Operations on a user (RFC 7644, section 3.5.2), all of them or none.
      x-go-type: map[string]any
      type: object
      additionalProperties: {nullable: true}
      required: [Operations]
      properties:
        Operations:
          type: array
          minItems: 1
          maxItems: 100
          items:
            type: object
            required: [op]
            properties:
              op: {type: string, maxLength: 16, description: "add, replace or remove, in upper or lower case."}
              path: {type: string, maxLength: 2048}
              value: {nullable: true, description: "The attribute's new value; without a path, an object of attributes."}
      example:
        schemas: ["urn:ietf:params:scim:api:messages:2.0:PatchOp"]
        Operations:
          - {op: replace, path: active, value: false}
    ScimDocument:
      description: A document from RFC 7643, sections 5 to 7.
      type: object
      additionalProperties: {}
    ScimError:
      type: object
      additionalProperties: false
      required: [schemas, status, detail, "urn:licet:problem"]
      properties:
        schemas:
          type: array
          items: {type: string}
        status: {type: string, pattern: "^[45][0-9][0-9]$"}
        scimType:
          type: string
          enum: [invalidFilter, invalidPath, invalidSyntax, invalidValue, mutability, noTarget, uniqueness]
          x-go-type: string
          x-go-type-skip-optional-pointer: true
        detail: {type: string, description: "What happened, and what to do next."}
        urn:licet:problem: {$ref: "#/components/schemas/Problem", x-go-name: Problem}
    GroupEntries:
      description: People or machines.
      type: array
      maxItems: 10000
      items: {$ref: "#/components/schemas/Line"}
      x-go-type: "[]string"
      x-go-type-skip-optional-pointer: true
    GroupMembers:
      type: object
      additionalProperties: false
      description: The people, machines and networks of a group, at most 10,000 together (rule W1).
      properties:
        users: {$ref: "#/components/schemas/GroupEntries"}
        machines: {$ref: "#/components/schemas/GroupEntries"}
        networks: {$ref: "#/components/schemas/Entries"}
      example:
        users: [ann@acme.example, bob]
    GroupEdit:
      type: object
      additionalProperties: false
      properties:
        add: {$ref: "#/components/schemas/GroupMembers"}
        remove: {$ref: "#/components/schemas/GroupMembers"}
      example:
        add:
          users: [cid]
    Group:
      type: object
      additionalProperties: false
      required: [name, size, pools]
      properties:
        name: {$ref: "#/components/schemas/Name"}
        size: {type: integer, format: uint64, minimum: 0, description: The number of members.}
        pools:
          type: array
          items: {$ref: "#/components/schemas/Name"}
          description: The pools that name the group.
        members: {$ref: "#/components/schemas/GroupMembers"}
        revision: {$ref: "#/components/schemas/Revision"}
      example:
        name: managers
        size: 1
        pools: [design]
        members:
          users: [ann@acme.example]
    GroupList:
      type: object
      additionalProperties: false
      required: [groups]
      properties:
        groups:
          type: array
          items: {$ref: "#/components/schemas/Group"}
        next: {type: string, description: The `after` of the next page; absent on the last one., x-go-type-skip-optional-pointer: true}
      example:
        groups:
          - name: managers
            size: 1
            pools: [design]
    GroupChange:
      type: object
      additionalProperties: false
      description: The result of changing a group. Each list has at most 1,000 entries; the totals count all.
      required: [name, size, added_total, removed_total, tickets, tickets_total]
      properties:
        name: {$ref: "#/components/schemas/Name"}
        size: {type: integer, format: uint64, minimum: 0, description: The number of members afterwards.}
        added: {$ref: "#/components/schemas/GroupMembers"}
        added_total: {type: integer, format: uint64, minimum: 0}
        removed: {$ref: "#/components/schemas/GroupMembers"}
        removed_total: {type: integer, format: uint64, minimum: 0}
        tickets:
          type: array
          description: The tickets that were dropped.
          items: {type: integer, format: uint64, minimum: 1}
        tickets_total: {type: integer, format: uint64, minimum: 0}
      example:
        name: managers
        size: 2
        added:
          users: [cid]
        added_total: 1
        removed_total: 0
        tickets: []
        tickets_total: 0
    InstanceCreation:
      type: object
      additionalProperties: false
      required: [contract, name, allocation]
      properties:
        contract: {$ref: "#/components/schemas/ContractName"}
        name: {$ref: "#/components/schemas/Name"}
        allocation: {$ref: "#/components/schemas/SomeQuantities"}
        site: {type: string, minLength: 1, maxLength: 64, pattern: "^[A-Za-z0-9][A-Za-z0-9._-]*$", description: "The site whose site-operators may change it; absent: only operators.", x-go-type-skip-optional-pointer: true}
        note: {type: string, minLength: 1, maxLength: 500, description: One line for people., x-go-type-skip-optional-pointer: true}
      example:
        contract: acme-2026
        name: bordeaux
        allocation: {primary: 15}
    InstanceChange:
      type: object
      additionalProperties: false
      minProperties: 1
      properties:
        allocation:
          allOf:
            - {$ref: "#/components/schemas/SomeQuantities"}
          x-go-type-skip-optional-pointer: true
        site: {type: string, maxLength: 64, minLength: 0, pattern: "^([A-Za-z0-9][A-Za-z0-9._-]*)?$", description: "The site whose site-operators may change it from now on; empty: only operators."}
        note: {type: string, maxLength: 500, minLength: 0, description: "The new note; empty: none."}
      example:
        allocation: {primary: 10}
    InstanceState:
      description: "`ended`: the contract is past expiry and grace; `over_allocation`: accounts must go; `not_activated`: the key was never presented; `removed`: only in the answer to a removal."
      type: string
      enum: [active, over_allocation, not_activated, ended, removed]
    InstanceArea:
      type: object
      additionalProperties: false
      required: [allocation, must_remove]
      properties:
        allocation: {$ref: "#/components/schemas/Count"}
        active: {type: integer, format: uint64, minimum: 0, description: "The active accounts that licet keeps for the instance, or that it last reported; absent if licet keeps none and it never reported."}
        blocked: {type: integer, format: uint64, minimum: 0, description: "The blocked accounts that licet keeps for it, if any.", x-go-type-skip-optional-pointer: true}
        waiting: {type: integer, format: uint64, minimum: 0, description: Those of them that wait for a seat (rule A3); not in answers to changes., x-go-type-skip-optional-pointer: true}
        short_since: {type: string, format: date-time, description: When the full area first stopped somebody (rule A6); not in answers to changes.}
        must_remove: {type: integer, format: uint64, minimum: 0, description: How many active accounts must go (rule I5).}
    Instance:
      type: object
      additionalProperties: false
      required: [serial, contract, name, state, areas, key_revision, expiry, grace_days, ends, created]
      properties:
        serial: {type: integer, format: uint64, minimum: 1}
        contract: {$ref: "#/components/schemas/ContractName"}
        name: {$ref: "#/components/schemas/Name"}
        site: {type: string, minLength: 1, maxLength: 64, pattern: "^[A-Za-z0-9][A-Za-z0-9._-]*$", description: "The site whose site-operators may change it; absent: only operators.", x-go-type-skip-optional-pointer: true}
        note: {type: string, minLength: 1, maxLength: 500, description: One line for people., x-go-type-skip-optional-pointer: true}
        dormant_days: {type: integer, format: uint32, minimum: 1, maximum: 3650, description: Accounts are blocked after so many days without a login; absent if there is no such rule (rule A9)., x-go-type-skip-optional-pointer: true}
        state: {$ref: "#/components/schemas/InstanceState"}
        areas:
          type: object
          additionalProperties: {$ref: "#/components/schemas/InstanceArea"}
          description: All areas that are allocated or reported, by name.
        key_revision: {type: integer, format: uint64, minimum: 1, description: The revision of the license key in force (rule I4).}
        key: {type: string, description: The signed license key; only in answers to creation and resizing., x-go-type-skip-optional-pointer: true}
        expiry: {type: string, format: date-time, description: "The contract's expiry."}
        grace_days: {type: integer, format: uint32, minimum: 0, maximum: 3650}
        ends: {type: string, format: date-time, description: When the instance stops (rule C5).}
        created: {type: string, format: date-time}
        activated: {type: string, format: date-time, description: The last activation.}
        activated_revision: {type: integer, format: uint64, minimum: 1, description: The revision of the key presented last.}
        revision: {$ref: "#/components/schemas/Revision"}
      example:
        serial: 1
        contract: acme-2026
        name: bordeaux
        state: over_allocation
        areas:
          primary: {allocation: 10, active: 12, must_remove: 2}
        key_revision: 2
        expiry: "2026-12-31T00:00:00Z"
        grace_days: 14
        ends: "2027-01-14T00:00:00Z"
        created: "2026-09-01T08:01:00Z"
        activated: "2026-09-01T08:05:00Z"
        activated_revision: 2
    InstanceList:
      type: object
      additionalProperties: false
      required: [instances]
      properties:
        instances:
          type: array
          items: {$ref: "#/components/schemas/Instance"}
        next: {type: integer, format: uint64, minimum: 1, description: The `after` of the next page; absent on the last one., x-go-type-skip-optional-pointer: true}
    LicenseKey:
      type: object
      additionalProperties: false
      required: [serial, revision, key]
      properties:
        serial: {type: integer, format: uint64, minimum: 1}
        revision: {type: integer, format: uint64, minimum: 1}
        key: {type: string}
        proof: {type: string, description: "What leads from the vendor to the key, for `licet verify` and programs; absent if the contract is for any cluster.", x-go-type-skip-optional-pointer: true}
      example: {serial: 1, revision: 2, key: licet-key-v1.9f86d081884c7d65.eyJjbHVzdGVyIjoiIn0.c2lnbmF0dXJl}
    PublicKey:
      type: object
      additionalProperties: false
      required: [id, pem]
      properties:
        id: {type: string, pattern: "^[0-9a-f]{16}$", description: "The key's id in signed documents.", example: 9f86d081884c7d65}
        pem: {type: string, description: "An Ed25519 key as PEM \"PUBLIC KEY\" (RFC 8410)."}
        vendor: {type: string, description: Whose key it is; absent if the cluster has only its unnamed first vendor., x-go-type-skip-optional-pointer: true}
    Keys:
      type: object
      additionalProperties: false
      required: [cluster, vendor_keys, signing_keys]
      properties:
        cluster: {type: string, description: "The cluster's id."}
        vendor_keys:
          type: array
          items: {$ref: "#/components/schemas/PublicKey"}
          description: The cluster accepts contracts that one of these signed (rule C2).
        signing_keys:
          type: array
          items: {$ref: "#/components/schemas/PublicKey"}
          description: These verify license keys; the newest first.
    KeyID: {description: "The first digits of a public key's hash.", type: string, minLength: 16, maxLength: 16, pattern: "^[0-9a-f]{16}$"}
    VendorStatement:
      type: object
      additionalProperties: false
      required: [statement]
      properties:
        statement: {type: string, minLength: 1, maxLength: 262144, description: "A signed statement, as `licet vendor endorse` writes it."}
      example: {statement: licet-vendor-v1.9f86d081884c7d65.eyJyZXZva2VzIjoiIn0.c2lnbmF0dXJl}
    VendorKey:
      type: object
      additionalProperties: false
      required: [id, pem, state]
      properties:
        id: {$ref: "#/components/schemas/KeyID"}
        pem: {type: string, description: The public key.}
        state: {$ref: "#/components/schemas/VendorKeyState"}
        vendor: {type: string, description: Whose key it is; absent if the cluster has only its unnamed first vendor., x-go-type-skip-optional-pointer: true}
        name: {type: string, description: Its name in the statement that added it., x-go-type-skip-optional-pointer: true}
        added: {type: string, format: date-time, description: Absent if the cluster has had the key as long as its vendor.}
        added_by: {type: string, description: Who sent the statement., x-go-type-skip-optional-pointer: true}
        added_with: {type: string, description: The id of the key that signed it., x-go-type-skip-optional-pointer: true}
        revoked: {type: string, format: date-time}
        revoked_by: {type: string, x-go-type-skip-optional-pointer: true}
        revoked_with: {type: string, x-go-type-skip-optional-pointer: true}
        limits: {$ref: "#/components/schemas/VendorKeyLimits"}
    VendorKeyLimits:
      type: object
      additionalProperties: false
      description: What the key can sign. Without limits it can sign anything.
      required: [until]
      properties:
        customers:
          type: array
          items: {type: string}
          description: The only customers.
          x-go-type-skip-optional-pointer: true
        users:
          type: object
          additionalProperties: {type: integer, format: uint64}
          description: The most accounts in each contract by area.
          x-go-type-skip-optional-pointer: true
        products:
          type: object
          additionalProperties: {type: integer, format: uint64}
          description: The most seats in each contract by product.
          x-go-type-skip-optional-pointer: true
        until: {type: string, format: date-time, description: The latest end of a contract.}
    VendorKeyState:
      type: string
      enum: [in_force, revoked]
    VendorKeyList:
      type: object
      additionalProperties: false
      required: [vendor_keys]
      properties:
        vendor_keys:
          type: array
          items: {$ref: "#/components/schemas/VendorKey"}
          description: The most senior first.
    DroppedRevision:
      type: object
      additionalProperties: false
      required: [contract, revision]
      properties:
        contract: {$ref: "#/components/schemas/ContractName"}
        revision: {type: integer, format: uint64, minimum: 1}
    VendorKeyChange:
      type: object
      additionalProperties: false
      properties:
        added: {$ref: "#/components/schemas/VendorKey"}
        revoked: {$ref: "#/components/schemas/VendorKey"}
        dropped:
          type: array
          items: {$ref: "#/components/schemas/DroppedRevision"}
          description: The revisions that the revoked key signed, and that were waiting for their start.
    Revision: {description: "A checksum of what operators can change, for `If-Match` (rule E4). Compare it only for equality.", type: integer, format: uint64, minimum: 1, x-go-type: uint64, x-go-type-skip-optional-pointer: true}
    RequestID: {description: A request id., type: string, minLength: 1, maxLength: 64, pattern: "^[A-Za-z0-9._:-]+$", x-go-type: string}
    Consistency:
      description: How new the answer to a read must be.
      type: string
      enum: [linearizable, stale]
      default: linearizable
    Lease:
      type: object
      additionalProperties: false
      required: [id, pool, product, user, client, count, since, ends, borrow, lingering, renewals]
      properties:
        id: {type: integer, format: uint64, minimum: 1, description: "It is also the fence, a number that only grows (rule K6)."}
        seat_numbers:
          type: array
          items: {type: integer, format: uint32, minimum: 1}
          description: Which of the company's own seats it has (rule V5).
        own_seats:
          type: array
          items: {$ref: "#/components/schemas/LentSeat"}
          description: The same seats with their names, if the pool lists its seats (rule V6).
        pool: {$ref: "#/components/schemas/Name"}
        product: {$ref: "#/components/schemas/Name"}
        user: {type: string}
        client: {type: string}
        count: {type: integer, format: uint64, minimum: 0, description: "Seats that the lease holds or shares. 0 for a connection to a project, whose token holds the seat."}
        units: {type: integer, format: uint64, minimum: 1, description: "The units that its seats take, if they take some (rule U2).", x-go-type-skip-optional-pointer: true}
        contracts: {type: string, description: "The contracts that bear its seats, with commas between them; only in a pool with several contracts or with units (rule U1).", x-go-type-skip-optional-pointer: true}
        project: {type: string, description: The project of the connection., x-go-type-skip-optional-pointer: true}
        cost_centre: {type: string, description: As in the checkout., x-go-type-skip-optional-pointer: true}
        job: {type: string, description: As in the checkout., x-go-type-skip-optional-pointer: true}
        reservation: {type: string, description: The reservation that seats came from., x-go-type-skip-optional-pointer: true}
        reserved: {type: integer, format: uint64, minimum: 1, description: How many seats came from it., x-go-type-skip-optional-pointer: true}
        ttl: {type: integer, format: uint32, minimum: 1, description: In seconds; absent for a borrow or an outside lease., x-go-type-skip-optional-pointer: true}
        since: {type: string, format: date-time}
        ends: {type: string, format: date-time, description: "When the lease ends unless it is renewed. An outage makes this later. Only a return, a revocation or the end of the pool or contract makes it earlier."}
        borrow: {type: boolean, description: "A borrow, bound to its user until it ends (rule K4)."}
        watched: {type: boolean, description: "Its pool mirrors another server. If it runs out while its program lives, name it in `replaces` (rule O4).", x-go-type-skip-optional-pointer: true}
        outside: {type: boolean, description: "It stands for a holder at a watched server, and lasts until an observation lacks it (rule O2).", x-go-type-skip-optional-pointer: true}
        lingering: {type: boolean, description: "It was checked in and stays with its user for the pool's linger."}
        renewals: {type: integer, format: uint64, minimum: 0}
        seat: {type: string, description: "With whose sessions the lease shares its seats (rule H1): person_machine, person or machine.", x-go-type-skip-optional-pointer: true}
        idle: {type: integer, format: uint32, minimum: 1, description: The idle seconds that the last renewal reported., x-go-type-skip-optional-pointer: true}
        idle_after: {type: integer, format: uint32, minimum: 1, description: The pool may take the seat back after so many idle seconds; absent if it never does., x-go-type-skip-optional-pointer: true}
        warned: {type: boolean, description: "It is idle, and ends at `ends` unless somebody uses the program (rule L2).", x-go-type-skip-optional-pointer: true}
        anchor: {type: string, description: The site whose node may extend it while that is cut off (rule S1)., x-go-type-skip-optional-pointer: true}
        ride_until: {type: string, format: date-time, description: "With `anchor`: when it ends at the latest if that site is cut off."}
        riding: {type: boolean, description: "It has run out or was revoked, and keeps its seats until `anchor` is back.", x-go-type-skip-optional-pointer: true}
        revoked: {type: boolean, description: "It has ended for its holder. Its seats are free when `anchor` is back, at `ride_until` at the latest (rule S4). Own seats also wait for their return, until `ends` (rule V8). A borrow whose pool or contract has ended keeps its seats until `ends` (rule K10).", x-go-type-skip-optional-pointer: true}
        handle: {type: string, description: The secret to renew and return it; only in the answer to the checkout., x-go-type-skip-optional-pointer: true}
        token: {type: string, description: The signed token of a borrow; only in the answer to the checkout., x-go-type-skip-optional-pointer: true}
        values:
          type: object
          additionalProperties: {type: string}
          description: The vendor's values for the product (rule C8); only in the answer to the checkout or claim.
        proof: {type: string, description: What leads from the vendor to the token; absent if the contract is for any cluster., x-go-type-skip-optional-pointer: true}
        validity: {$ref: "#/components/schemas/Validity"}
        signed_validity: {type: string, description: "Signed documents to keep with a borrow's token, separated by a space: its `validity`, only with `Licet-Proof-Version: 2`, and its lock if it is `locked`.", x-go-type-skip-optional-pointer: true}
        locked: {type: boolean, description: The borrow works only on the machine that asked for it (rule K12)., x-go-type-skip-optional-pointer: true}
        replaced: {type: integer, format: uint64, minimum: 1, description: "The borrow whose place this one has taken without its handle (rules K11, K13); only in the answer to the checkout.", x-go-type-skip-optional-pointer: true}
        moved: {type: boolean, description: "`replaced` was on another machine.", x-go-type-skip-optional-pointer: true}
      example: {id: 42, pool: design, product: cad, user: ann@acme.example, client: ws-17, count: 1, ttl: 300, since: "2026-09-01T08:00:00Z", ends: "2026-09-01T08:05:00Z", borrow: false, lingering: false, renewals: 0}
    Validity:
      type: object
      additionalProperties: false
      description: How long the contract behind the seats lasts (rule C10). Only in the answer to a single checkout, claim or renewal. Without `Licet-Prove`, a node that is behind may leave it out.
      properties:
        trial: {type: boolean, description: "The seats are a trial's.", x-go-type-skip-optional-pointer: true}
        ends: {type: string, format: date-time, description: "When the contract and its grace period end, or the pool if that is earlier; absent if neither does."}
    LentSeat:
      type: object
      additionalProperties: false
      required: [number]
      properties:
        number: {type: integer, format: uint32, minimum: 1}
        name: {type: string, x-go-type-skip-optional-pointer: true}
        values:
          type: object
          additionalProperties: {type: string}
          description: Only in the answer to the checkout or claim.
          x-go-type-skip-optional-pointer: true
    LeaseList:
      type: object
      additionalProperties: false
      required: [leases]
      properties:
        leases:
          type: array
          items: {$ref: "#/components/schemas/Lease"}
        next: {type: integer, format: uint64, minimum: 1, description: The `after` of the next page; absent on the last one., x-go-type-skip-optional-pointer: true}
    Held:
      type: object
      additionalProperties: false
      required: [handle]
      properties:
        handle: {$ref: "#/components/schemas/Handle"}
      example: {handle: bm90LXNlY3JldC1qdXN0LWFuLWV4}
    Renewal:
      type: object
      additionalProperties: false
      required: [handle]
      properties:
        handle: {$ref: "#/components/schemas/Handle"}
        ttl: {type: integer, format: uint32, minimum: 1, maximum: 2592000, description: In seconds; as before if it is absent., x-go-type-skip-optional-pointer: true}
        idle: {type: integer, format: uint32, minimum: 0, maximum: 31622400, description: "For how many seconds nobody has used the program (rule L1). Send it only if the lease has `idle_after`: earlier versions refuse it.", x-go-type-skip-optional-pointer: true}
      example: {handle: bm90LXNlY3JldC1qdXN0LWFuLWV4, ttl: 600}
    Renewed:
      type: object
      additionalProperties: false
      required: [lease, ttl, renewals, ends]
      properties:
        lease: {type: integer, format: uint64, minimum: 1}
        ttl: {type: integer, format: uint32, minimum: 1, description: "For how many seconds the lease lasts from now on. With `warned`, it is 1 during the last second, too."}
        renewals: {type: integer, format: uint64, minimum: 1}
        idle_after: {type: integer, format: uint32, minimum: 1, description: The pool may take the seat back after so many idle seconds; absent if it never does., x-go-type-skip-optional-pointer: true}
        warned: {type: boolean, description: "The seat is idle, so the lease was not extended (rule L2). Renew it without `idle` as soon as somebody uses the program.", x-go-type-skip-optional-pointer: true}
        ends: {type: string, format: date-time}
        values:
          type: object
          additionalProperties: {type: string}
          description: The vendor's values, if the seats have moved to another contract (rule U1). They replace those of the checkout.
        validity: {$ref: "#/components/schemas/Validity"}
        anchor: {type: string, description: The site whose node may extend it while that is cut off (rule S1)., x-go-type-skip-optional-pointer: true}
        cut_off: {type: string, description: The site that is cut off. Its node extended the lease by itself (rule S2)., x-go-type-skip-optional-pointer: true}
        ride_for: {type: integer, format: uint32, minimum: 1, description: "With `cut_off`: for how many seconds from now the node can go on doing so.", x-go-type-skip-optional-pointer: true}
        ride_until: {type: string, format: date-time, description: "With `cut_off`: the same as a time."}
        asked: {type: string, description: "The hash of the request as the node received it, if you set `Licet-Prove` (rule C6). docs/formats.md has its form.", x-go-type-skip-optional-pointer: true}
      example: {lease: 42, ttl: 600, renewals: 3, ends: "2026-09-01T08:10:00Z"}
    LeaseEnded:
      type: object
      additionalProperties: false
      required: [lease, already]
      properties:
        lease: {type: integer, format: uint64, minimum: 1}
        already: {type: boolean, description: It had ended before.}
        kept: {type: boolean, description: Other sessions keep the seat that it shared (rule H1)., x-go-type-skip-optional-pointer: true}
        waits_for: {type: string, description: The seats are free only when this site is back (rule S4)., x-go-type-skip-optional-pointer: true}
        ends_by: {type: string, format: date-time, description: "With `waits_for`: when they are free at the latest."}
        held_until: {type: string, format: date-time, description: "Its own seats stay taken until the holder returns them, or until this time (rule V8)."}
      example: {lease: 42, already: false}
    BorrowReturn:
      type: object
      additionalProperties: false
      required: [token]
      properties:
        token: {type: string, minLength: 1, maxLength: 262144, description: "The borrow's token."}
      example: {token: licet-borrow-v1.9f86d081884c7d65.eyJjbHVzdGVyIjoiIn0.c2lnbmF0dXJl}
    LeaseRenewal:
      type: object
      additionalProperties: false
      required: [lease, handle]
      properties:
        lease: {type: integer, format: uint64, minimum: 1, maximum: 9007199254740991}
        handle: {$ref: "#/components/schemas/Handle"}
        ttl: {type: integer, format: uint32, minimum: 1, maximum: 2592000, x-go-type-skip-optional-pointer: true}
        idle: {type: integer, format: uint32, minimum: 0, maximum: 31622400, description: "For how many seconds nobody has used the program (rule L1). Send it only if the lease has `idle_after`: earlier versions refuse it.", x-go-type-skip-optional-pointer: true}
    LeaseReturn:
      type: object
      additionalProperties: false
      required: [lease, handle]
      properties:
        lease: {type: integer, format: uint64, minimum: 1, maximum: 9007199254740991}
        handle: {$ref: "#/components/schemas/Handle"}
    MySeats:
      type: object
      additionalProperties: false
      required: [user, leases, tickets, more]
      properties:
        user: {type: string, description: The name under which you have seats.}
        leases:
          type: array
          items: {$ref: "#/components/schemas/Lease"}
        tickets:
          type: array
          items: {$ref: "#/components/schemas/Ticket"}
        more: {type: boolean, description: "You have more than the 1,000 leases or tickets that are listed."}
      example:
        user: ann@acme.example
        leases: []
        tickets: []
        more: false
    MyPoolList:
      type: object
      additionalProperties: false
      required: [pools]
      properties:
        pools:
          type: array
          items: {$ref: "#/components/schemas/MyPool"}
        next: {type: string, description: The `after` of the next page; absent on the last one., x-go-type-skip-optional-pointer: true}
      example:
        pools:
          - name: design
            products:
              - {name: cad, free: true, used: 2, waiting: 0}
    MyPool:
      type: object
      additionalProperties: false
      required: [name, products]
      properties:
        name: {$ref: "#/components/schemas/Name"}
        products:
          type: array
          items: {$ref: "#/components/schemas/MyProduct"}
    MyProduct:
      type: object
      additionalProperties: false
      required: [name, free, used, waiting]
      properties:
        name: {$ref: "#/components/schemas/Name"}
        free: {type: boolean, description: You would get a seat at once. Seats that are reserved for groups do not count.}
        used: {type: integer, format: uint64, minimum: 0}
        waiting: {type: integer, format: uint64, minimum: 0}
    LoginProvider:
      type: object
      additionalProperties: false
      properties:
        issuer: {type: string, description: "The provider's issuer URL.", x-go-type-skip-optional-pointer: true}
        client_id: {type: string, description: The public client to sign in with. Its ID tokens are bearer tokens for this API., x-go-type-skip-optional-pointer: true}
      example: {issuer: https://id.acme.example/realms/acme, client_id: licet}
    Health:
      type: object
      additionalProperties: false
      required: [status]
      properties:
        status:
          type: string
          enum: [ok]
        home: {type: boolean, description: "From `/healthz`: the caller is in a network of this node's site, and should renew here (rule S6).", x-go-type-skip-optional-pointer: true}
      example: {status: ok}
    Consensus:
      type: object
      additionalProperties: false
      description: The progress of a node's Raft log.
      required: [term, last_index, commit_index, applied_index, snapshot_index]
      properties:
        term: {type: integer, format: uint64, minimum: 0}
        last_index: {type: integer, format: uint64, minimum: 0, description: "The last entry in the node's log."}
        commit_index: {type: integer, format: uint64, minimum: 0}
        applied_index: {type: integer, format: uint64, minimum: 0, description: The last entry that the state machine applied.}
        snapshot_index: {type: integer, format: uint64, minimum: 0}
        last_contact_ms: {type: integer, format: int64, minimum: 0, description: How long ago a follower heard from the leader.}
    StateSummary:
      type: object
      additionalProperties: false
      description: A node's replicated state.
      required: [index, term, digest, clock, lease_clock_ms, requests]
      properties:
        index: {type: integer, format: uint64, minimum: 0, description: The last entry that the digest includes.}
        term: {type: integer, format: uint64, minimum: 0}
        digest: {type: string, pattern: "^[0-9a-f]{64}$", description: Replicas at the same index have the same digest.}
        clock: {type: string, format: date-time, description: "The state's wall clock (rule D2)."}
        lease_clock_ms: {type: integer, format: int64, description: "The state's lease clock (rule D2)."}
        requests: {type: integer, format: uint64, minimum: 0, description: How many outcomes of requests are remembered (rule E1).}
    Queue:
      type: object
      additionalProperties: false
      description: The writes that wait for the leader's next entry.
      required: [waiting, limit]
      properties:
        waiting: {type: integer, minimum: 0}
        limit: {type: integer, minimum: 0}
    Role:
      description: What a node is in its cluster.
      type: string
      enum: [leader, follower, candidate, nonvoter, starting, stopping]
    NodeStatus:
      type: object
      additionalProperties: false
      required: [id, version, role, ready, started, address, http, consensus, state, queue]
      properties:
        id: {$ref: "#/components/schemas/NodeID"}
        site: {type: string, x-go-type-skip-optional-pointer: true}
        version: {type: string, description: The version of the program.}
        cluster: {type: string, description: "The cluster's id; absent until it is formed.", x-go-type-skip-optional-pointer: true}
        role: {$ref: "#/components/schemas/Role"}
        ready: {type: boolean}
        not_ready: {type: string, description: Why the node is not ready., x-go-type-skip-optional-pointer: true}
        brief: {type: boolean, description: "The caller is a customer's, and learns only whether the node serves. Other fields are absent or zero (rule M7).", x-go-type-skip-optional-pointer: true}
        lost_data: {type: boolean, description: "The node has no data, but the name of a present or former member. It waits to be replaced.", x-go-type-skip-optional-pointer: true}
        leader: {type: string, description: The id of the leader as this node sees it; absent if it sees none., x-go-type-skip-optional-pointer: true}
        leader_http: {type: string, description: Where the leader serves this interface., x-go-type-skip-optional-pointer: true}
        started: {type: string, format: date-time, description: When the process started.}
        address: {type: string, description: Where other nodes reach this one., example: "127.0.0.1:7101"}
        http: {type: string, description: Where this node serves this interface., example: "http://127.0.0.1:7001"}
        consensus: {$ref: "#/components/schemas/Consensus"}
        state: {$ref: "#/components/schemas/StateSummary"}
        queue: {$ref: "#/components/schemas/Queue"}
        disk: {$ref: "#/components/schemas/DiskSpace"}
        history: {$ref: "#/components/schemas/HistoryReach"}
        certificate_ends: {type: string, format: date-time, description: "When its certificate for other nodes expires, or one in its chain."}
        http_certificate_ends: {type: string, format: date-time, description: The same for the certificate of this interface; absent with plain HTTP.}
        clock: {$ref: "#/components/schemas/ClockStatus"}
        time_ahead_ms: {type: integer, format: int64, description: "How far the cluster's time is ahead of this node's clock; negative while the cluster holds back a jump (rule D3), and absent if the time is right.", x-go-type-skip-optional-pointer: true}
        set_back: {type: string, format: date-time, description: When a client noticed last that the cluster had gone on from an older copy of its data.}
        alone_seconds: {type: integer, format: uint64, minimum: 10, description: For how long the node has known no leader; absent below 10 seconds., x-go-type-skip-optional-pointer: true}
        riding:
          type: array
          items: {$ref: "#/components/schemas/RidingSite"}
          description: The sites whose seats ride out a cut, as far as this node knows; absent if there are none.
        erased: {type: integer, format: uint64, minimum: 0, description: "The index of the last erasure that is done on this node's disk.", x-go-type-skip-optional-pointer: true}
      example:
        id: bordeaux
        site: bordeaux
        version: 0.1.0
        cluster: 01J9ZQ4T3M8Y6V0R5W2K7C1XBN
        role: follower
        ready: true
        leader: lyon
        leader_http: http://127.0.0.1:7002
        started: "2026-09-01T08:00:00Z"
        address: 127.0.0.1:7101
        http: http://127.0.0.1:7001
        consensus: {term: 3, last_index: 1742, commit_index: 1742, applied_index: 1742, snapshot_index: 0, last_contact_ms: 12}
        state: {index: 1742, term: 3, digest: 6ad1f2a4a2d0c3c1b8a7de2f0a93b3c06cba4dff7e9de0bb1b0d4b4f5b0c9a11, clock: "2026-09-01T09:12:44.120Z", lease_clock_ms: 1788253964120, requests: 318}
        queue: {waiting: 0, limit: 4096}
        disk: {free_bytes: 51539607552, size_bytes: 107374182400}
        certificate_ends: "2027-09-01T08:00:00Z"
    HistoryReach:
      type: object
      additionalProperties: false
      description: How far back the node's audit trail goes; absent while the node starts.
      required: [reach_days, wanted_days]
      properties:
        since: {type: string, format: date-time, description: The time of its oldest row.}
        reach_days: {type: integer, format: uint64, minimum: 0, description: "How far back it will go once `audit.total_bytes` is used up, at the rate of the last week."}
        wanted_days: {type: integer, format: uint64, minimum: 1, description: "`retention_days`, or 365 if that is not set."}
        keeps_renewals: {type: boolean, description: "The cluster has not adopted this version's rules yet, so renewals still take room.", x-go-type-skip-optional-pointer: true}
    DiskSpace:
      type: object
      additionalProperties: false
      description: Space on the file system with the node's data; absent if it is not known.
      required: [free_bytes, size_bytes]
      properties:
        free_bytes: {type: integer, format: uint64, minimum: 0, description: Space that the node can still use.}
        size_bytes: {type: integer, format: uint64, minimum: 0}
    ClockStatus:
      type: object
      additionalProperties: false
      description: How the node's clock compares with the others' (rule D3). Absent until the first comparison.
      required: [believed, limit_ms, age_ms]
      properties:
        believed: {type: boolean, description: False if the node sets no times for writes because its clock is off.}
        reason: {type: string, description: Why the clock is not believed., x-go-type-skip-optional-pointer: true}
        limit_ms: {type: integer, format: int64, minimum: 0, description: How far apart clocks may be.}
        age_ms: {type: integer, format: int64, minimum: 0, description: How long ago the clocks were compared.}
        worst: {type: string, description: The node whose clock differs most; absent if none answered., x-go-type-skip-optional-pointer: true}
        worst_ms: {type: integer, format: int64, description: "How far that clock is ahead of this node's; negative if it is behind.", x-go-type-skip-optional-pointer: true}
      example: {believed: true, limit_ms: 5000, age_ms: 400, worst: lyon, worst_ms: -3}
    ResponsibleChange:
      type: object
      additionalProperties: false
      required: [address]
      properties:
        address: {type: string, minLength: 1, maxLength: 254, description: An e-mail address.}
      example: {address: licenses@acme.example}
    Responsible:
      type: object
      additionalProperties: false
      required: [contract, address, overridden]
      properties:
        contract: {$ref: "#/components/schemas/ContractName"}
        address: {type: string}
        overridden: {type: boolean, description: "It is not the contract's own address."}
        revision: {$ref: "#/components/schemas/Revision"}
      example: {contract: acme-2026, address: licenses@acme.example, overridden: true}
    Notice:
      type: object
      additionalProperties: false
      description: The fields depend on the kind; docs/notifications.md has a table. Numbers that are 0 are left out. Newer versions may add kinds and fields, so ignore those that you don't know.
      required: [id, time, kind, subject, detail, next]
      properties:
        id: {type: integer, format: uint64, minimum: 1}
        time: {type: string, format: date-time}
        kind: {type: string, description: "What it is about, such as seat_limit_reached or contract_expires."}
        subject: {type: string, description: A one-line summary.}
        detail: {type: string, description: "What happened, with the numbers."}
        next: {type: string, description: What can be done about it.}
        contract: {type: string, description: The contract., x-go-type-skip-optional-pointer: true}
        address: {type: string, description: "The address that it is mailed to; for a contract, its responsible address at that time.", x-go-type-skip-optional-pointer: true}
        webhook: {type: string, description: The only webhook that it goes to., x-go-type-skip-optional-pointer: true}
        serial: {type: integer, format: uint64, minimum: 0, description: The serial number of an instance., x-go-type-skip-optional-pointer: true}
        instance: {type: string, description: The name of an instance., x-go-type-skip-optional-pointer: true}
        area: {type: string, description: "An area of the instance, or of the contract.", x-go-type-skip-optional-pointer: true}
        allocation: {type: integer, format: uint64, minimum: 0, description: Seats of the area., x-go-type-skip-optional-pointer: true}
        active: {type: integer, format: uint64, minimum: 0, description: Active accounts of the area., x-go-type-skip-optional-pointer: true}
        blocked: {type: integer, format: uint64, minimum: 0, description: "Blocked accounts of the area; for accounts_dormant, how many lose their seats.", x-go-type-skip-optional-pointer: true}
        pool: {type: string, description: A pool., x-go-type-skip-optional-pointer: true}
        product: {type: string, description: A product of the pool., x-go-type-skip-optional-pointer: true}
        used: {type: integer, format: uint64, minimum: 0, description: Seats in use., x-go-type-skip-optional-pointer: true}
        size: {type: integer, format: uint64, minimum: 0, description: Seats that can be in use., x-go-type-skip-optional-pointer: true}
        percent: {type: integer, format: uint64, minimum: 0, description: The threshold of use that was reached., x-go-type-skip-optional-pointer: true}
        ends: {type: string, format: date-time, description: "When the contract, pool or offer ends."}
        days: {type: integer, format: uint64, minimum: 0, description: "How many days are left until then; for accounts_dormant, the days without a login.", x-go-type-skip-optional-pointer: true}
        request: {type: integer, format: uint64, minimum: 0, description: A license request., x-go-type-skip-optional-pointer: true}
        state: {type: string, description: "The result of the request: answered or rejected.", x-go-type-skip-optional-pointer: true}
        answer: {type: string, description: The note with which the request was rejected., x-go-type-skip-optional-pointer: true}
        node: {type: string, description: A node of the cluster., x-go-type-skip-optional-pointer: true}
        since: {type: string, format: date-time, description: Since when the node has been silent.}
        ticket: {type: integer, format: uint64, minimum: 0, description: The ticket that has an offer., x-go-type-skip-optional-pointer: true}
        token: {type: integer, format: uint64, minimum: 0, description: The API token that expires., x-go-type-skip-optional-pointer: true}
      example: {id: 1, time: "2026-09-01T08:01:00Z", kind: seat_limit_reached, subject: Instance bordeaux has no free seat (primary), detail: Somebody could not become active., next: Block accounts., contract: acme-2026, address: licenses@acme.example, serial: 1, instance: bordeaux, area: primary, allocation: 15, active: 15}
    NoticeTest:
      type: object
      additionalProperties: false
      description: Either an address or a webhook.
      minProperties: 1
      maxProperties: 1
      properties:
        address: {type: string, minLength: 1, maxLength: 254, description: An e-mail address., x-go-type-skip-optional-pointer: true}
        webhook: {type: string, minLength: 1, maxLength: 64, pattern: "^[A-Za-z0-9][A-Za-z0-9._-]*$", description: The name of a webhook., x-go-type-skip-optional-pointer: true}
      example: {webhook: ops}
    Delivery:
      type: object
      additionalProperties: false
      description: The delivery of a notice to one receiver.
      required: [id, notice, kind, state, attempts, since]
      properties:
        id: {type: integer, format: uint64, minimum: 1, description: "Its number, which is also the end of the id that receivers get."}
        notice: {type: integer, format: uint64, minimum: 1}
        kind: {type: string, description: The kind of the notice.}
        address: {type: string, description: The address that it is mailed to., x-go-type-skip-optional-pointer: true}
        webhook: {type: string, description: The webhook that it is sent to., x-go-type-skip-optional-pointer: true}
        state:
          type: string
          enum: [waiting, delivered, dead]
          x-go-type: string
          description: "`dead`: it was given up."
        attempts: {type: integer, format: uint64, minimum: 0, description: Attempts that failed.}
        since: {type: string, format: date-time, description: When it was made or sent again.}
        next: {type: string, format: date-time, description: The earliest time of the next attempt.}
        done: {type: string, format: date-time, description: When it was delivered or given up.}
        reason: {type: string, description: Why the last attempt failed., x-go-type-skip-optional-pointer: true}
      example: {id: 7, notice: 3, kind: node_lost, webhook: ops, state: waiting, attempts: 2, since: "2026-09-01T08:01:00Z", next: "2026-09-01T08:01:04Z", reason: The webhook answers 503.}
    DeliveryList:
      type: object
      additionalProperties: false
      required: [deliveries]
      properties:
        deliveries:
          type: array
          items: {$ref: "#/components/schemas/Delivery"}
        next: {type: integer, format: uint64, minimum: 1, description: The `after` of the next page; absent on the last one., x-go-type-skip-optional-pointer: true}
    WebhookDefinition:
      type: object
      additionalProperties: false
      required: [url]
      properties:
        url: {type: string, minLength: 9, maxLength: 1000, description: "An https URL, without a user."}
        kinds:
          description: The kinds of notices that it gets; all if you name none.
          type: array
          maxItems: 15
          items: {type: string, minLength: 1, maxLength: 64, pattern: "^[a-z_]+$"}
          x-go-type-skip-optional-pointer: true
      example:
        url: https://hooks.acme.example/licet
        kinds: [node_lost]
    Webhook:
      type: object
      additionalProperties: false
      required: [name, url, changed]
      properties:
        name: {$ref: "#/components/schemas/Name"}
        url: {type: string}
        kinds:
          type: array
          items: {type: string}
          description: The kinds of notices that it gets; absent if it gets all.
          x-go-type-skip-optional-pointer: true
        changed: {type: string, format: date-time}
        ended: {type: string, format: date-time, description: "When it answered 410 to get no more notices; absent if it gets them. `PUT`, or a test that succeeds, starts it again."}
        revision: {$ref: "#/components/schemas/Revision"}
      example:
        name: ops
        url: https://hooks.acme.example/licet
        kinds: [node_lost]
        changed: "2026-09-01T08:01:00Z"
    WebhookList:
      type: object
      additionalProperties: false
      required: [webhooks]
      properties:
        webhooks:
          type: array
          items: {$ref: "#/components/schemas/Webhook"}
    NoticeList:
      type: object
      additionalProperties: false
      required: [notices]
      properties:
        notices:
          type: array
          items: {$ref: "#/components/schemas/Notice"}
        next: {type: integer, format: uint64, minimum: 1, description: The `after` of the next page; absent on the last one., x-go-type-skip-optional-pointer: true}
    Observation:
      type: object
      additionalProperties: false
      required: [server]
      properties:
        server: {$ref: "#/components/schemas/Name"}
        valid_for: {type: integer, format: uint32, minimum: 1, maximum: 604800, description: The seconds until the pools are stale; default 300., x-go-type-skip-optional-pointer: true}
        features:
          type: array
          maxItems: 1000
          items: {$ref: "#/components/schemas/ObservedFeature"}
          description: They have at most 10,000 holders together.
          x-go-type-skip-optional-pointer: true
        from: {type: string, minLength: 1, maxLength: 64, pattern: "^[A-Za-z0-9][A-Za-z0-9._-]*$", description: "For a part of a long observation: it says nothing about features whose names sort before this one, byte by byte.", x-go-type-skip-optional-pointer: true}
        before: {type: string, minLength: 1, maxLength: 64, pattern: "^[A-Za-z0-9][A-Za-z0-9._-]*$", description: The `from` of the next part., x-go-type-skip-optional-pointer: true}
      example:
        server: cae
        features:
          - name: solver
            issued: 10
            in_use: 2
            holders:
              - {user: ann, client: ws-1, seats: 2, mark: "101"}
    ObservedFeature:
      type: object
      additionalProperties: false
      required: [name, issued]
      properties:
        name: {$ref: "#/components/schemas/Name"}
        issued: {type: integer, format: uint64, minimum: 1, maximum: 1000000000}
        in_use: {type: integer, format: uint64, minimum: 0, maximum: 1000000000, description: "The server's total without `reserved`. It wins over the holders.", x-go-type-skip-optional-pointer: true}
        reserved: {type: integer, format: uint64, minimum: 0, maximum: 1000000000, description: Reserved seats that nobody uses., x-go-type-skip-optional-pointer: true}
        holders:
          type: array
          maxItems: 10000
          items: {$ref: "#/components/schemas/ObservedHolder"}
          x-go-type-skip-optional-pointer: true
    ObservedHolder:
      type: object
      additionalProperties: false
      description: One line of the server's list. It is the same line as last time if only its seats differ.
      required: [user, client, seats]
      properties:
        user: {$ref: "#/components/schemas/Line"}
        client: {$ref: "#/components/schemas/Line"}
        seats: {type: integer, format: uint64, minimum: 1, maximum: 1000000000}
        mark: {type: string, minLength: 1, maxLength: 254, description: "What tells it from other lines, such as a handle and a start.", x-go-type-skip-optional-pointer: true}
        rest: {type: string, minLength: 1, maxLength: 254, description: "The words after `client`, if the user's name may have spaces and go on there.", x-go-type-skip-optional-pointer: true}
    Observed:
      type: object
      additionalProperties: false
      required: [stale]
      properties:
        stale: {type: integer, format: uint64, minimum: 0, description: "How many of the server's pools the observation lacks."}
        ended:
          type: array
          items: {$ref: "#/components/schemas/Name"}
          description: Pools that have ended, and so no longer follow the server.
          x-go-type-skip-optional-pointer: true
        foreign:
          type: array
          items: {$ref: "#/components/schemas/Name"}
          description: Pools that were left alone because this server did not make them.
          x-go-type-skip-optional-pointer: true
    Watch:
      type: object
      additionalProperties: false
      description: The pool mirrors a feature of another license server (rule O1).
      required: [server, stale]
      properties:
        server: {$ref: "#/components/schemas/Name"}
        stale: {type: boolean, description: "Nobody knows what is free, so the pool grants nothing (rule O5)."}
        seen: {type: string, format: date-time, description: When it was last observed; not in answers to changes.}
    Found:
      type: object
      additionalProperties: false
      description: Each list has 25 entries at most, the best match first.
      required: [people, machines, pools, products, more]
      properties:
        people:
          type: array
          items: {$ref: "#/components/schemas/FoundPerson"}
        machines:
          type: array
          items: {$ref: "#/components/schemas/FoundMachine"}
        pools:
          type: array
          items: {type: string}
        products:
          type: array
          items: {type: string}
        more: {type: boolean, description: A list was cut.}
      example:
        people:
          - {name: ann@acme.example, leases: 1}
        machines: []
        pools: []
        products: []
        more: false
    FoundPerson:
      type: object
      additionalProperties: false
      required: [name]
      properties:
        name: {type: string}
        display_name: {type: string, description: The full name that a directory sent., x-go-type-skip-optional-pointer: true}
        leases: {type: integer, format: uint64, minimum: 0, x-go-type-skip-optional-pointer: true}
        tickets: {type: integer, format: uint64, minimum: 0, x-go-type-skip-optional-pointer: true}
        last_seen: {type: string, format: date-time, description: When something last happened to a request or seat of theirs.}
        has_account: {type: boolean, x-go-type-skip-optional-pointer: true}
        listed: {type: boolean, description: A group or a pool names them., x-go-type-skip-optional-pointer: true}
    FoundMachine:
      type: object
      additionalProperties: false
      required: [name, people]
      properties:
        name: {type: string}
        people:
          type: array
          items: {type: string}
          description: Up to 25 of those who asked from it.
    PersonSummary:
      type: object
      additionalProperties: false
      required: [name, leases, tickets, more, events, since, chances]
      properties:
        name: {type: string}
        display_name: {type: string, description: The full name that a directory sent., x-go-type-skip-optional-pointer: true}
        groups:
          type: array
          items: {type: string}
          description: The cluster's groups that list the person, if you may read them.
          x-go-type-skip-optional-pointer: true
        accounts:
          type: array
          items: {$ref: "#/components/schemas/PersonAccount"}
          description: Those that you may read.
          x-go-type-skip-optional-pointer: true
        leases:
          type: array
          items: {$ref: "#/components/schemas/Lease"}
        tickets:
          type: array
          items: {$ref: "#/components/schemas/Ticket"}
        more: {type: boolean, description: "There are more than the 1,000 leases or tickets that are listed."}
        events:
          type: array
          items: {$ref: "#/components/schemas/PersonEvent"}
          description: About 20, the newest first.
        since: {type: string, format: date-time, description: Events before this time are not shown to you.}
        previous: {type: integer, format: uint64, minimum: 1, description: The `before` of earlier events; absent if there are none., x-go-type-skip-optional-pointer: true}
        incomplete: {type: boolean, description: This node lacks some rows of the time., x-go-type-skip-optional-pointer: true}
        chances:
          type: array
          items: {$ref: "#/components/schemas/PersonChance"}
          description: For the product that you named, and for up to five that the person asked for lately.
        products:
          type: array
          items: {type: string}
          description: Those of the pools in your scope, if you may list leases.
          x-go-type-skip-optional-pointer: true
      example:
        name: ann@acme.example
        leases: []
        tickets: []
        more: false
        events: []
        since: "2026-05-01T12:00:00Z"
        chances: []
    PersonAccount:
      type: object
      additionalProperties: false
      required: [instance, account]
      properties:
        instance: {type: string, description: "The instance's name."}
        account: {$ref: "#/components/schemas/Account"}
    PersonEvent:
      type: object
      additionalProperties: false
      description: Something that happened to a person's seat or request. Repeats are one event.
      required: [row, time, times, seat]
      properties:
        row: {type: integer, format: uint64, minimum: 1, description: The newest audit row that tells of it.}
        time: {type: string, format: date-time}
        times: {type: integer, format: uint64, minimum: 1}
        seat: {$ref: "#/components/schemas/AuditSeat"}
        by: {type: string, description: "Who ended the seat or the wait, if another did: a person, or the name of a token.", x-go-type-skip-optional-pointer: true}
        note: {type: string, description: The reason that they gave., x-go-type-skip-optional-pointer: true}
        detail: {type: string, description: Why the request was refused., x-go-type-skip-optional-pointer: true}
        facts:
          type: object
          additionalProperties:
            oneOf:
              - {type: integer, format: int64}
              - {type: string}
          x-go-type-skip-optional-pointer: true
    PersonChance:
      type: object
      additionalProperties: false
      description: What the person's last request for a product would come to now (rule K7). Without one, it is a request for one seat from any pool.
      required: [product, granted]
      properties:
        product: {type: string}
        pool: {type: string, description: Absent if no pool that you may see has the product., x-go-type-skip-optional-pointer: true}
        client: {type: string, description: The machine of the last request., x-go-type-skip-optional-pointer: true}
        project: {type: string, x-go-type-skip-optional-pointer: true}
        count: {type: integer, format: uint64, minimum: 0, x-go-type-skip-optional-pointer: true}
        borrow_days: {type: integer, format: uint32, minimum: 0, x-go-type-skip-optional-pointer: true}
        granted: {type: boolean}
        code: {type: string, description: The code of the refusal., pattern: "^[a-z][a-z_]*$", x-go-type-skip-optional-pointer: true}
        detail: {type: string, x-go-type-skip-optional-pointer: true}
        facts:
          type: object
          additionalProperties:
            oneOf:
              - {type: integer, format: int64}
              - {type: string}
          x-go-type-skip-optional-pointer: true
        other_pool: {type: string, description: "A pool that has a seat for them, if the request names one that has none.", x-go-type-skip-optional-pointer: true}
    Restriction:
      type: object
      additionalProperties: false
      description: The users who may have seats (rule P5). Excluded beats included, but an included user beats an excluded domain. With any include rule, requests that match none are refused. Domains match whole labels; subdomains need `*.`.
      properties:
        include_domains: {$ref: "#/components/schemas/Entries"}
        exclude_domains: {$ref: "#/components/schemas/Entries"}
        include_emails: {$ref: "#/components/schemas/Entries"}
        exclude_emails: {$ref: "#/components/schemas/Entries"}
        include_users: {$ref: "#/components/schemas/Entries"}
        exclude_users: {$ref: "#/components/schemas/Entries"}
        include_groups: {$ref: "#/components/schemas/Entries"}
        exclude_groups: {$ref: "#/components/schemas/Entries"}
        include_machines: {$ref: "#/components/schemas/Entries"}
        exclude_machines: {$ref: "#/components/schemas/Entries"}
        include_networks: {$ref: "#/components/schemas/Entries"}
        exclude_networks: {$ref: "#/components/schemas/Entries"}
      example:
        include_domains: [acme.example, "*.acme.example"]
        exclude_emails: [mallory@acme.example]
    Entries:
      description: Domains, e-mail addresses, users, groups, machines or networks (rule W1).
      type: array
      maxItems: 1000
      items: {$ref: "#/components/schemas/Line"}
      x-go-type: "[]string"
      x-go-type-skip-optional-pointer: true
    Reservation:
      type: object
      additionalProperties: false
      description: Seats kept for users, domains, groups, machines or networks, at least one of them (rule P7).
      required: [name, seats]
      properties:
        name: {$ref: "#/components/schemas/Name"}
        seats: {type: integer, format: uint64, minimum: 1, maximum: 1000000000}
        users: {$ref: "#/components/schemas/Entries"}
        domains: {$ref: "#/components/schemas/Entries"}
        groups: {$ref: "#/components/schemas/Entries"}
        machines: {$ref: "#/components/schemas/Entries"}
        networks: {$ref: "#/components/schemas/Entries"}
    SeatLimit:
      type: object
      additionalProperties: false
      description: The most seats for those whom it names, or for everybody if it names nobody (rule W3).
      required: [name, seats]
      properties:
        name: {$ref: "#/components/schemas/Name"}
        seats: {type: integer, format: uint64, minimum: 1, maximum: 1000000000, description: Units if the pool counts in units.}
        product: {type: string, minLength: 1, maxLength: 64, pattern: "^[A-Za-z0-9][A-Za-z0-9._-]*$", description: "Absent: all products together.", x-go-type-skip-optional-pointer: true}
        each: {type: string, minLength: 1, maxLength: 7, pattern: ^(person|machine|group)$, description: "What has a count of its own; absent: all share one. Of such limits on one product, the first that matches applies.", x-go-type-skip-optional-pointer: true}
        users: {$ref: "#/components/schemas/Entries"}
        domains: {$ref: "#/components/schemas/Entries"}
        groups: {$ref: "#/components/schemas/Entries"}
        machines: {$ref: "#/components/schemas/Entries"}
        networks: {$ref: "#/components/schemas/Entries"}
    PoolProduct:
      type: object
      additionalProperties: false
      properties:
        cap: {type: integer, format: uint64, minimum: 0, maximum: 1000000000, description: "How many seats of this product can be in use at once (rule P2); 0, the default: the pool's size.", x-go-type-skip-optional-pointer: true}
        max_checkout_days: {type: integer, format: uint32, minimum: 0, maximum: 3650, description: "The longest borrow (rule P4); 0, the default: nobody can borrow it.", x-go-type-skip-optional-pointer: true}
        low_water: {type: integer, format: uint64, minimum: 0, maximum: 1000000000, description: Seats that nobody can borrow (rule K4)., x-go-type-skip-optional-pointer: true}
        seat: {type: string, minLength: 1, maxLength: 64, pattern: "^[A-Za-z0-9][A-Za-z0-9._-]*$", description: "What counts as one seat, if stricter than the contract (rule H2): session, person_machine, person or machine.", x-go-type-skip-optional-pointer: true}
        sessions: {type: integer, format: uint32, minimum: 0, maximum: 10000, description: "The most sessions for one seat, if fewer than the contract allows (rule H2).", x-go-type-skip-optional-pointer: true}
        idle_after: {type: integer, format: uint32, minimum: 10, maximum: 31622400, description: "Replaces the pool's idle_after for this product.", x-go-type-skip-optional-pointer: true}
        restriction: {$ref: "#/components/schemas/Restriction"}
        borrow_restriction: {$ref: "#/components/schemas/Restriction"}
        reservations:
          type: array
          maxItems: 64
          items: {$ref: "#/components/schemas/Reservation"}
          x-go-type-skip-optional-pointer: true
    OwnSeat:
      type: object
      additionalProperties: false
      description: One of the company's own seats (rules V6, V7). It needs a name or a number.
      properties:
        number: {type: integer, format: uint32, minimum: 1, maximum: 10000, description: "Absent: the number that its name has, or else the lowest free one.", x-go-type-skip-optional-pointer: true}
        name: {type: string, minLength: 1, maxLength: 64, pattern: "^[A-Za-z0-9][A-Za-z0-9._-]*$", description: Not only digits., x-go-type-skip-optional-pointer: true}
        values:
          type: object
          maxProperties: 32
          additionalProperties: {type: string, minLength: 1, maxLength: 500}
          description: What its job needs to know, such as an address. The names begin with a letter, have only letters, digits and underscores, and differ in more than case. None is `name`. A client's token sees them only with its lease.
          x-go-type-skip-optional-pointer: true
        out_of_service: {type: string, minLength: 0, maxLength: 500, description: "Why it is not lent. Absent: it stays as it is. Empty: it is in service again."}
    PoolDefinition:
      type: object
      additionalProperties: false
      description: The definition of a pool (rules P1 to P7). Times are in seconds.
      required: [name, contract, size, products]
      properties:
        name: {$ref: "#/components/schemas/Name"}
        contract: {$ref: "#/components/schemas/ContractName"}
        more_contracts:
          type: array
          maxItems: 15
          items: {$ref: "#/components/schemas/ContractName"}
          description: Further contracts of the same vendor, whose seats add to those of `contract` (rule U1).
          x-go-type-skip-optional-pointer: true
        size: {type: integer, format: uint64, minimum: 1, maximum: 1000000000, description: "How many seats of all products can be in use at once; units, if they take those (rule U2)."}
        shared: {type: boolean, default: false, description: "The pool promises nothing, and uses what the contract's other pools leave (rule P1).", x-go-type-skip-optional-pointer: true}
        valid_until: {type: string, format: date-time, description: "When the pool ends; at the latest, and by default, with the contract (rule P3).", minLength: 20, maxLength: 35}
        fixed: {type: boolean, description: "Only operators may change its size, end and contracts, or delete it (rule M5). Absent: unchanged, and false for a new pool."}
        site: {type: string, minLength: 1, maxLength: 64, pattern: "^[A-Za-z0-9][A-Za-z0-9._-]*$", description: "The site whose site-operators may change it; absent: only operators.", x-go-type-skip-optional-pointer: true}
        note: {type: string, minLength: 1, maxLength: 500, description: One line for people., x-go-type-skip-optional-pointer: true}
        order: {type: integer, format: uint32, minimum: 0, maximum: 1000000, description: "Its place among the pools of a product, for requests that name no pool: 1 is tried first; 0, the default: after all that have a place (rule K8).", x-go-type-skip-optional-pointer: true}
        products:
          type: object
          minProperties: 1
          maxProperties: 256
          additionalProperties: {$ref: "#/components/schemas/PoolProduct"}
          description: By name; at most 256.
        seats:
          type: array
          maxItems: 1000
          items: {$ref: "#/components/schemas/OwnSeat"}
          description: "The seats of a pool of own seats. If any has a name or values, `size` must be their number. Absent: an existing pool keeps them (rule V6)."
          x-go-type-skip-optional-pointer: true
        restriction: {$ref: "#/components/schemas/Restriction"}
        limits:
          type: array
          maxItems: 1000
          items: {$ref: "#/components/schemas/SeatLimit"}
          x-go-type-skip-optional-pointer: true
        trust_caller_groups: {type: boolean, description: "The groups that a request names count (rule W2). Absent: false for a new pool, and unchanged for an existing one."}
        login_domain: {type: string, minLength: 1, maxLength: 254, description: "The login ann is the person ann@ this domain; absent: it matches ann@ any domain in the pool's lists (rule W1).", x-go-type-skip-optional-pointer: true}
        queue_limit: {type: integer, format: uint32, minimum: 0, maximum: 10000, description: "How many tickets can wait; 0, the default: there is no queue.", x-go-type-skip-optional-pointer: true}
        queue_limit_each: {type: integer, format: uint32, minimum: 0, maximum: 10000, description: "How many tickets one user can have; 0, the default: as many as there is room for (rule Q5).", x-go-type-skip-optional-pointer: true}
        pass_for: {type: integer, format: uint32, minimum: 0, maximum: 2592000, description: "Until a ticket has waited this long, later requests that fit may pass it; 0, the default: never (rule Q6).", x-go-type-skip-optional-pointer: true}
        max_head_start: {type: integer, format: uint32, minimum: 0, maximum: 2592000, description: "The longest `head_start` that any caller may claim; 0, the default: none. A token can allow more (rule Q8).", x-go-type-skip-optional-pointer: true}
        offer_ttl: {type: integer, format: uint32, minimum: 1, maximum: 2592000, description: How long offered seats are held; default 60., x-go-type-skip-optional-pointer: true}
        ticket_ttl: {type: integer, format: uint32, minimum: 10, maximum: 2592000, description: How long a ticket waits if nobody keeps it; default 120., x-go-type-skip-optional-pointer: true}
        mail_offers: {type: boolean, default: false, description: "licet mails users when seats are offered to them, if the user's name is an e-mail address. offer_ttl must be at least 600.", x-go-type-skip-optional-pointer: true}
        ttl_default: {type: integer, format: uint32, minimum: 10, maximum: 2592000, description: "The TTL if a checkout names none; default 300, within the two bounds.", x-go-type-skip-optional-pointer: true}
        ttl_min: {type: integer, format: uint32, minimum: 10, maximum: 2592000, description: The shortest TTL of a lease; default 30., x-go-type-skip-optional-pointer: true}
        ttl_max: {type: integer, format: uint32, minimum: 10, maximum: 2592000, description: The longest TTL of a lease; default 86400., x-go-type-skip-optional-pointer: true}
        linger: {type: integer, format: uint32, minimum: 0, maximum: 86400, description: How long a seat stays with its user after check-in., x-go-type-skip-optional-pointer: true}
        ride_out: {type: integer, format: uint32, minimum: 0, maximum: 604800, description: "For how long people keep their seats while their site is cut off (rule S1); 0, the default: only until the lease ends. If the site loses power, its seats stay taken that long.", x-go-type-skip-optional-pointer: true}
        idle_after: {type: integer, format: uint32, minimum: 0, maximum: 31622400, description: "How long a program may be unused before its seat goes back (rule L1): at least 10, and not less than the contract says; 0, the default: for ever.", x-go-type-skip-optional-pointer: true}
        idle_always: {type: boolean, default: false, description: Idle seats go back even if nobody waits for them (rule L3)., x-go-type-skip-optional-pointer: true}
      example:
        name: design
        contract: acme-2026
        size: 10
        products:
          cad: {cap: 3, max_checkout_days: 7}
          viewer: {}
        queue_limit: 100
    PoolState:
      description: "`inactive` pools lend nothing until you activate them (rule P6), and `ended` ones until `valid_until` or the contract is extended. `deleting` ones are gone once their leases and tickets have ended."
      type: string
      enum: [inactive, active, ended, deleting]
    ProductUse:
      type: object
      additionalProperties: false
      required: [used, offered, borrowed, waiting]
      properties:
        used: {type: integer, format: uint64, minimum: 0, description: "Seats in use, including offered and lingering ones."}
        offered: {type: integer, format: uint64, minimum: 0, description: Seats held for tickets.}
        borrowed: {type: integer, format: uint64, minimum: 0}
        cost: {type: integer, format: uint64, minimum: 1, description: "The units that a new seat takes, if it takes some (rule U2).", x-go-type-skip-optional-pointer: true}
        waiting: {type: integer, format: uint64, minimum: 0, description: Tickets that wait.}
        free: {type: integer, format: uint64, minimum: 0, description: How many seats somebody without a reservation could have now (rule P9); not in answers to changes.}
        reserved: {type: integer, format: uint64, minimum: 0, description: Reserved seats that nobody uses; not in answers to changes., x-go-type-skip-optional-pointer: true}
        none_free: {$ref: "#/components/schemas/NoneFree"}
        capacity: {type: integer, format: uint64, minimum: 0, description: How many seats or units of it can be in use while other pools keep what they have (rule P9); not in answers to changes.}
        limited_by: {$ref: "#/components/schemas/LimitedBy"}
    NoneFree: {description: "Why `free` is 0: `inactive`, `not_started`, `ended`, `not_granted` (by the contract), `promised` (to other pools), `too_small` (for the units of a seat), `reserved`, `offered`, `in_use`, `other_pools` (they use the contract's seats) `overdrawn` (more are in use than the contract grants), `share` (of the pool's site), `out_of_service`, `stale` or `queue` (seats are kept for a ticket). Later versions may add others.", type: string, pattern: "^[a-z][a-z_]*$", x-go-type: string, x-go-type-skip-optional-pointer: true}
    LimitedBy: {description: "Why `capacity` is less than the size or the cap: `not_started`, `ended`, `not_granted`, `promised`, `other_pools`, `share` or `out_of_service`, as in `none_free`; or `caps` (those of the products add up to less). Later versions may add others.", type: string, pattern: "^[a-z][a-z_]*$", x-go-type: string, x-go-type-skip-optional-pointer: true}
    PoolLoss:
      type: object
      additionalProperties: false
      description: A change leaves a pool with less of a product, or with none to give (rule P9). A pool's own change counts only if more is in use than it then has.
      required: [pool, from, to, used, stops]
      properties:
        pool: {$ref: "#/components/schemas/Name"}
        product: {type: string, description: Absent for the whole pool., x-go-type-skip-optional-pointer: true}
        at: {type: string, format: date-time, description: "The start of a revision that waits; absent: at once."}
        from: {type: integer, format: uint64, minimum: 0, description: The capacity before.}
        to: {type: integer, format: uint64, minimum: 0, description: "The capacity afterwards, if all pools use what they use now."}
        used: {type: integer, format: uint64, minimum: 0}
        units: {type: boolean, description: The numbers are units (rule U2)., x-go-type-skip-optional-pointer: true}
        stops: {type: boolean, description: No seat is free afterwards.}
        why: {type: string, description: "As `limited_by` or `none_free`; absent if the reason is the pool's size or cap.", x-go-type-skip-optional-pointer: true}
    PoolUse:
      type: object
      additionalProperties: false
      required: [used, offered, waiting, products]
      properties:
        used: {type: integer, format: uint64, minimum: 0}
        offered: {type: integer, format: uint64, minimum: 0}
        waiting: {type: integer, format: uint64, minimum: 0}
        free: {type: integer, format: uint64, minimum: 0, description: The most seats of one product that somebody without a reservation could have now (rule P9); not in answers to changes.}
        capacity: {type: integer, format: uint64, minimum: 0, description: How many seats or units can be in use while other pools keep what they have (rule P9); not in answers to changes.}
        limited_by: {$ref: "#/components/schemas/LimitedBy"}
        products:
          type: object
          additionalProperties: {$ref: "#/components/schemas/ProductUse"}
          description: By name.
    Pool:
      type: object
      additionalProperties: false
      required: [definition, revision, state, created, use]
      properties:
        definition: {$ref: "#/components/schemas/PoolDefinition"}
        revision: {description: "The audit trail's number of the write that last defined the pool (rule E4). 0 if a version without revisions did.", type: integer, format: uint64, minimum: 0}
        state: {$ref: "#/components/schemas/PoolState"}
        created: {type: string, format: date-time}
        ends: {type: string, format: date-time, description: "When its leases end at the latest (rules C5, P3); not in answers to changes."}
        expiry: {type: string, format: date-time, description: "The expiry of the contract with which it ends. Grace follows, until `ends` at the latest; not in answers to changes."}
        units: {type: string, description: "The product whose units the pool counts. Its size, caps, reservations and use are then in units (rule U2).", x-go-type-skip-optional-pointer: true}
        supply: {$ref: "#/components/schemas/PoolSupply"}
        watch: {$ref: "#/components/schemas/Watch"}
        use: {$ref: "#/components/schemas/PoolUse"}
      example:
        definition:
          name: design
          contract: acme-2026
          size: 10
          products:
            cad: {cap: 3}
        revision: 1742
        state: active
        created: "2026-09-01T08:00:00Z"
        ends: "2027-01-14T00:00:00Z"
        use:
          used: 2
          offered: 1
          waiting: 0
          products:
            cad: {used: 2, offered: 1, borrowed: 0, waiting: 0}
    PoolSupply:
      type: object
      additionalProperties: false
      description: What a pool with several contracts has of them (rule U1); not in answers to changes.
      required: [now, contracts]
      properties:
        now: {type: integer, format: uint64, minimum: 0, description: "The seats or units that its contracts give it now, at most its size."}
        contracts:
          type: array
          items: {$ref: "#/components/schemas/PoolContract"}
          description: In the order in which it draws on them.
        shrinks: {$ref: "#/components/schemas/PoolShrinking"}
    PoolContract:
      type: object
      additionalProperties: false
      required: [contract, start, ends, proven, allotted, used]
      properties:
        contract: {type: string}
        start: {type: string, format: date-time}
        expiry: {type: string, format: date-time}
        ends: {type: string, format: date-time, description: With its grace.}
        proven: {type: boolean, description: The cluster can prove its seats (rule C6).}
        allotted:
          type: object
          additionalProperties: {type: integer, format: uint64, minimum: 1}
          description: What the pool promises of it or, if it is shared, could lend; by product.
        used:
          type: object
          additionalProperties: {type: integer, format: uint64, minimum: 1}
          description: What is in use, by product.
        unlike:
          type: array
          items: {type: string}
          description: Products that it adds no seats of, because a revision has changed what a seat is.
          x-go-type-skip-optional-pointer: true
    PoolShrinking:
      type: object
      additionalProperties: false
      description: The next time that a pool loses seats or units because one of its contracts ends.
      required: [contract, product, at, from, to]
      properties:
        contract: {type: string}
        product: {$ref: "#/components/schemas/Name"}
        at: {type: string, format: date-time}
        from: {type: integer, format: uint64, minimum: 1}
        to: {type: integer, format: uint64, minimum: 0}
    PoolList:
      type: object
      additionalProperties: false
      required: [pools]
      properties:
        pools:
          type: array
          items: {$ref: "#/components/schemas/Pool"}
        next: {type: string, description: The `after` of the next page; absent on the last one., x-go-type-skip-optional-pointer: true}
    PoolChange:
      type: object
      additionalProperties: false
      description: The result of changing a pool. Each list has at most 1,000 entries; the totals count all.
      required: [pool, deleted, tickets, tickets_total, leases, leases_total, users, users_total]
      properties:
        pool: {$ref: "#/components/schemas/Pool"}
        deleted: {type: boolean}
        tickets:
          type: array
          description: The tickets that were dropped.
          items: {type: integer, format: uint64, minimum: 1}
        tickets_total: {type: integer, format: uint64, minimum: 0}
        leases:
          type: array
          description: The leases that were ended; in a dry run, those that users could not get any more.
          items: {type: integer, format: uint64, minimum: 1}
        leases_total: {type: integer, format: uint64, minimum: 0}
        users:
          type: array
          description: The users of those leases; only in a dry run.
          items: {type: string}
        users_total: {type: integer, format: uint64, minimum: 0}
        no_client: {type: boolean, description: "Only for a new pool: no client's token may use it yet.", x-go-type-skip-optional-pointer: true}
        losses:
          type: array
          items: {$ref: "#/components/schemas/PoolLoss"}
          description: What this pool and others lose by a definition; only in a dry run.
          x-go-type-skip-optional-pointer: true
      example:
        pool:
          definition:
            name: design
            contract: acme-2026
            size: 10
            products:
              cad: {cap: 3}
          revision: 1742
          state: inactive
          created: "2026-09-01T08:00:00Z"
          use:
            used: 0
            offered: 0
            waiting: 0
            products:
              cad: {used: 0, offered: 0, borrowed: 0, waiting: 0}
        deleted: false
        tickets: []
        tickets_total: 0
        leases: []
        leases_total: 0
        users: []
        users_total: 0
    SeatMoves:
      type: object
      additionalProperties: false
      required: [product, moves]
      properties:
        product: {$ref: "#/components/schemas/Name"}
        moves:
          type: array
          minItems: 1
          maxItems: 100
          items: {$ref: "#/components/schemas/SeatMove"}
      example:
        product: cad
        moves:
          - {from: paris, to: lyon, seats: 6}
    SeatMove:
      type: object
      additionalProperties: false
      description: Seats that go to another pool of the same contract; units, if the product grants those.
      required: [to, seats]
      properties:
        from: {type: string, minLength: 1, maxLength: 64, pattern: "^[A-Za-z0-9][A-Za-z0-9._-]*$", description: "The pool that gives them; absent: they are in no pool.", x-go-type-skip-optional-pointer: true}
        to: {$ref: "#/components/schemas/Name"}
        seats: {type: integer, format: uint64, minimum: 1, maximum: 1000000000}
        from_revision: {type: integer, format: uint64, minimum: 1, maximum: 9007199254740991, description: Nothing moves unless `from` has this revision (rule E4)., x-go-type-skip-optional-pointer: true}
        to_revision: {type: integer, format: uint64, minimum: 1, maximum: 9007199254740991, description: Nothing moves unless `to` has this revision., x-go-type-skip-optional-pointer: true}
    UsageHour:
      type: object
      additionalProperties: false
      required: [hour, high_water, denials]
      properties:
        hour: {type: string, format: date-time, description: When the hour begins.}
        high_water: {type: integer, format: uint64, minimum: 0, description: The most seats in use at once.}
        denials:
          type: object
          additionalProperties: {type: integer, format: uint64, minimum: 1}
          description: How many checkouts were denied, by code.
    Usage:
      type: object
      additionalProperties: false
      required: [pool, hours]
      properties:
        pool: {$ref: "#/components/schemas/Name"}
        product: {type: string, description: Absent for the whole pool., x-go-type-skip-optional-pointer: true}
        hours:
          type: array
          items: {$ref: "#/components/schemas/UsageHour"}
        kept_from: {type: string, format: date-time, description: "If earlier hours were asked for and are forgotten: the first hour that is known."}
      example:
        pool: design
        hours:
          - hour: "2026-09-01T08:00:00Z"
            high_water: 9
            denials: {}
          - hour: "2026-09-01T09:00:00Z"
            high_water: 10
            denials: {pool_full: 4}
    RejectedRow:
      type: object
      additionalProperties: false
      required: [line, code]
      properties:
        line: {type: integer, format: uint32, minimum: 1, description: The line of the file.}
        code: {type: string, pattern: "^[a-z][a-z_]*$", description: A Code.}
    Code: {description: The codes of problems that this version knows. Codes are stable; newer versions may add some., type: string, enum: [account_exists, account_not_found, account_twice, already_bootstrapped, already_initialised, area_not_found, area_over_allocation, audit_row_not_found, backup_invalid, bad_request, body_too_large, borrow_barred, borrow_beyond_terms, borrow_forbidden, borrow_low_water, borrow_needs_lock, borrow_not_allowed, borrow_not_movable, borrow_not_renewable, borrow_not_returnable, borrow_token_invalid, borrow_token_needed, borrow_too_long, cap_reached, changed_meanwhile, client_limit_reached, clock_skew, contract_ambiguous, contract_elsewhere, contract_ended, contract_exhausted, contract_in_use, contract_not_found, contract_not_started, contract_unbound, count_above_limit, customer_differs, customer_exists, customer_limit_reached, delivery_not_found, document_invalid, forbidden, gossip_plain, group_in_use, group_limit_reached, group_not_found, head_start_too_long, idempotency_mismatch, import_refused, index_timeout, instance_exists, instance_keeps_accounts, instance_not_found, instance_removed, instance_reports, internal, invalid, key_invalid, key_stale, last_operator_token, last_vendor_key, leader_only, lease_ended, lease_not_found, lease_not_replaced, lease_outside, limit_reached, limit_too_small, member_not_found, member_refused, method_not_allowed, no_leader, no_pool, not_holder, not_initialised, not_offered, not_ready, not_ticket_holder, nothing_anchored, outcome_unknown, overloaded, person_has_role, person_has_seats, pool_changed, pool_ended, pool_exists, pool_fixed, pool_full, pool_in_use, pool_inactive, pool_name_taken, pool_not_found, pool_stale, product_ambiguous, product_not_granted, product_not_in_pool, profiling_off, project_busy, project_not_allowed, project_open_as_mono, project_open_as_team, project_required, project_shared, quantity_reached, queue_ahead, queue_full, rate_limited, release_not_covered, report_missing, request_closed, request_limit_reached, request_not_found, request_too_large, request_too_small, revision_conflict, revision_stale, rotation_incomplete, route_not_found, seat_in_use, seat_limit_reached, seat_name_in_use, seat_not_found, seat_out_of_service, seats_reserved, share_exceeded, shutting_down, signing_key_in_use, signing_key_limit_reached, signing_key_not_found, site_answers, staging_incomplete, staging_limit_reached, staging_mismatch, staging_not_found, storage_failed, superseded, terms_exceeded, ticket_gone, ticket_not_found, timeout, token_expired, token_is_one, token_limit_reached, token_not_found, too_many_missing, too_many_watched, ttl_out_of_bounds, unauthorized, unsupported, unsupported_media_type, user_barred, user_queue_full, vendor_differs, vendor_exists, vendor_in_use, vendor_key_limit_reached, vendor_key_limited, vendor_key_not_found, vendor_key_outranked, vendor_key_revoked, vendor_key_taken, vendor_limit_reached, vendor_name_fixed, vendor_needed, vendor_not_found, vendor_removed, webhook_limit_reached, webhook_not_found, wrong_cluster]}
    Problem:
      type: object
      additionalProperties: false
      description: An RFC 9457 problem.
      required: [type, title, status, detail, code, request_id]
      properties:
        type: {type: string, description: "`urn:licet:problem:` and the code."}
        title: {type: string, description: The code in words.}
        status: {type: integer, minimum: 400, maximum: 599, description: The HTTP status.}
        detail: {type: string, description: "What happened, with the numbers behind it."}
        code: {type: string, pattern: "^[a-z][a-z_]*$", description: "A Code, or one that a newer version added."}
        request_id: {type: string, description: "The answer's `Licet-Request-Id`."}
        next: {type: string, description: What to do about it., x-go-type-skip-optional-pointer: true}
        facts:
          description: The numbers and names behind the detail.
          type: object
          additionalProperties:
            oneOf:
              - {type: integer, format: int64}
              - {type: string}
          x-go-type-skip-optional-pointer: true
        rows:
          type: array
          items: {$ref: "#/components/schemas/RejectedRow"}
          description: "The rows of a list that were refused: up to 1,000 of them."
          x-go-type-skip-optional-pointer: true
      example:
        type: urn:licet:problem:contract_exhausted
        title: Contract exhausted
        status: 409
        detail: "Contract acme-2026, area primary: 5 asked, 0 free (30 of 30 allocated)."
        code: contract_exhausted
        request_id: 01J9ZQ4T3M8Y6V0R5W2K7C1XBN
        next: Ask for no more than is free, reduce what has been given out, or ask the vendor for more.
        facts: {contract: acme-2026, area: primary, asked: 5, free: 0, allocated: 30, max: 30}
    Project:
      type: object
      additionalProperties: false
      description: An open project, which holds one token as long as somebody is connected (rules T1 to T4).
      required: [pool, project, product, connections, since]
      properties:
        pool: {$ref: "#/components/schemas/Name"}
        project: {type: string}
        product: {type: string, description: The product whose token it holds.}
        connections: {type: integer, format: uint64, minimum: 1}
        since: {type: string, format: date-time}
        reservation: {type: string, description: The reservation that its token came from., x-go-type-skip-optional-pointer: true}
        asked: {type: string, description: "The hash of the request as the node received it, if you set `Licet-Prove` (rule C6). docs/formats.md has its form.", x-go-type-skip-optional-pointer: true}
      example: {pool: design, project: bridge, product: review-team, connections: 4, since: "2026-09-01T08:00:00Z"}
    ProjectList:
      type: object
      additionalProperties: false
      required: [projects]
      properties:
        projects:
          type: array
          items: {$ref: "#/components/schemas/Project"}
        next: {type: string, description: The `after` of the next page; absent on the last one., x-go-type-skip-optional-pointer: true}
    Conversion:
      type: object
      additionalProperties: false
      required: [project, product]
      properties:
        project: {$ref: "#/components/schemas/Line"}
        product: {$ref: "#/components/schemas/Name"}
        lease: {type: integer, format: uint64, minimum: 1, maximum: 9007199254740991, description: A connection to the project. Whoever manages the pool may leave out both this and the handle., x-go-type-skip-optional-pointer: true}
        handle: {type: string, minLength: 1, maxLength: 128, description: The secret handle of that lease., x-go-type-skip-optional-pointer: true}
      example: {project: bridge, product: review-mono, lease: 42, handle: bm90LXNlY3JldC1qdXN0LWFuLWV4}
    Ticket:
      type: object
      additionalProperties: false
      description: A place in the queue of a pool, or the seats that are offered to it. Position and number ahead are exact; `estimated_wait` depends on the pace of the last offers.
      required: [id, pool, product, user, client, count, state, position, ahead, since, ends]
      properties:
        id: {type: integer, format: uint64, minimum: 1}
        pool: {$ref: "#/components/schemas/Name"}
        head_start: {type: integer, format: uint32, minimum: 1, description: It stands as if it had come this many seconds earlier (rule Q8)., x-go-type-skip-optional-pointer: true}
        any_pool: {type: boolean, description: "The request named no pool. The ticket waits in all that could serve it, so `pool` can change until seats are offered (rule Q7).", x-go-type-skip-optional-pointer: true}
        product: {$ref: "#/components/schemas/Name"}
        user: {type: string}
        client: {type: string}
        count: {type: integer, format: uint64, minimum: 1}
        units: {type: integer, format: uint64, minimum: 1, description: "The units that the seats take, if they take some (rule U2).", x-go-type-skip-optional-pointer: true}
        project: {type: string, x-go-type-skip-optional-pointer: true}
        seat: {type: string, description: As in the checkout., x-go-type-skip-optional-pointer: true}
        job: {type: string, description: As in the checkout., x-go-type-skip-optional-pointer: true}
        out_of_service: {type: string, description: "The operator's reason, while it waits for a seat that is out of service (rule V7).", x-go-type-skip-optional-pointer: true}
        state:
          type: string
          enum: [waiting, offered]
          description: "`offered`: seats are held for it until `ends`."
        position: {type: integer, format: uint64, minimum: 0, description: "Its place in the pool's queue, from 1; 0 if seats are offered."}
        ahead: {type: integer, format: uint64, minimum: 0, description: How many wait before it.}
        estimated_wait: {type: integer, format: uint64, minimum: 1, description: "The estimated wait in seconds: its position times the mean time between the pool's last offers, or the time since the last one if longer. Absent if seats are offered, or if the pool has made no offer yet (rule Q3).", x-go-type-skip-optional-pointer: true}
        since: {type: string, format: date-time}
        ends: {type: string, format: date-time, description: "When the ticket is dropped unless you keep it, or when its offer ends."}
        handle: {type: string, description: The secret to keep and claim it; only in the answer to the checkout., x-go-type-skip-optional-pointer: true}
      example: {id: 7, pool: design, product: cad, user: bob@acme.example, client: ws-18, count: 1, state: waiting, position: 2, ahead: 1, estimated_wait: 80, since: "2026-09-01T08:00:00Z", ends: "2026-09-01T08:02:00Z"}
    TicketState:
      type: string
      enum: [waiting, offered]
    TicketList:
      type: object
      additionalProperties: false
      required: [tickets]
      properties:
        tickets:
          type: array
          items: {$ref: "#/components/schemas/Ticket"}
        next: {type: integer, format: uint64, minimum: 1, description: The `after` of the next page; absent on the last one., x-go-type-skip-optional-pointer: true}
    TicketLeft:
      type: object
      additionalProperties: false
      required: [ticket, already]
      properties:
        ticket: {type: integer, format: uint64, minimum: 1}
        already: {type: boolean, description: It was gone before.}
      example: {ticket: 7, already: false}
    LicenseRequestOpening:
      type: object
      additionalProperties: false
      required: [contract, seats]
      properties:
        contract: {$ref: "#/components/schemas/ContractName"}
        area: {type: string, minLength: 1, maxLength: 64, pattern: "^[A-Za-z0-9][A-Za-z0-9._-]*$", description: The area that needs the seats. Name an area or a product., x-go-type: string, x-go-type-skip-optional-pointer: true}
        product: {type: string, minLength: 1, maxLength: 64, pattern: "^[A-Za-z0-9][A-Za-z0-9._-]*$", description: The product of which you need more seats., x-go-type: string, x-go-type-skip-optional-pointer: true}
        seats: {type: integer, format: uint64, minimum: 1, maximum: 1000000000, description: "At least 5 in an area, unless you move them."}
        from: {type: string, minLength: 1, maxLength: 64, pattern: "^[A-Za-z0-9][A-Za-z0-9._-]*$", description: The area to move them from., x-go-type: string, x-go-type-skip-optional-pointer: true}
        note: {type: string, minLength: 1, maxLength: 500, description: One line., x-go-type-skip-optional-pointer: true}
      example: {contract: acme-2026, area: primary, seats: 5}
    LicenseRequestClosing:
      type: object
      additionalProperties: false
      required: [as]
      properties:
        as:
          type: string
          enum: [rejected, withdrawn]
          x-go-type: string
        note: {type: string, minLength: 1, maxLength: 500, description: One line., x-go-type-skip-optional-pointer: true}
      example: {as: withdrawn}
    LicenseRequest:
      type: object
      additionalProperties: false
      required: [id, contract, area, seats, state, opened]
      properties:
        id: {type: integer, format: uint64, minimum: 1}
        contract: {$ref: "#/components/schemas/ContractName"}
        area: {$ref: "#/components/schemas/Name"}
        product: {type: string, description: "The product of which seats are asked for; `area` has its name, too.", x-go-type-skip-optional-pointer: true}
        seats: {$ref: "#/components/schemas/Count"}
        from: {type: string, description: The area to move them from., x-go-type-skip-optional-pointer: true}
        note: {type: string, x-go-type-skip-optional-pointer: true}
        state:
          type: string
          enum: [open, answered, rejected, withdrawn]
          x-go-type: string
        opened: {type: string, format: date-time}
        closed: {type: string, format: date-time}
        revision: {type: integer, format: uint64, minimum: 1, description: The contract revision that answered it., x-go-type-skip-optional-pointer: true}
        answer: {type: string, description: The note with which it was closed., x-go-type-skip-optional-pointer: true}
      example: {id: 3, contract: acme-2026, area: primary, seats: 5, state: open, opened: "2026-09-01T08:01:00Z"}
    LicenseRequestList:
      type: object
      additionalProperties: false
      required: [requests]
      properties:
        requests:
          type: array
          items: {$ref: "#/components/schemas/LicenseRequest"}
        next: {type: integer, format: uint64, minimum: 1, description: The `after` of the next page; absent on the last one., x-go-type-skip-optional-pointer: true}
    Price:
      type: object
      additionalProperties: false
      required: [product, vendor, cents, currency]
      properties:
        product: {type: string, description: The product.}
        vendor: {type: string, description: Its vendor.}
        cents: {type: integer, format: uint64, minimum: 0, maximum: 100000000000, description: "The price of a seat or unit for a year, in hundredths of the currency; 0 is none."}
        currency: {type: string, description: The setting of that name.}
      example: {product: cad, vendor: first, cents: 420000, currency: EUR}
    PriceChange:
      type: object
      additionalProperties: false
      required: [cents]
      properties:
        vendor: {type: string, minLength: 1, maxLength: 64, pattern: "^[A-Za-z0-9][A-Za-z0-9._-]*$", description: Needed if several vendors have a product of this name., x-go-type-skip-optional-pointer: true}
        cents: {type: integer, format: uint64, minimum: 0, maximum: 100000000000, description: "The price of a seat or unit for a year, in hundredths of the currency; 0 is none."}
      example: {cents: 420000}
    PriceList:
      type: object
      additionalProperties: false
      required: [prices]
      properties:
        prices:
          type: array
          items: {$ref: "#/components/schemas/Price"}
          description: At most 1,000.
      example:
        prices:
          - {product: cad, vendor: first, cents: 420000, currency: EUR}
    Settings:
      type: object
      additionalProperties: false
      required: [request_ttl_seconds, request_limit, request_bytes, usage_hours, usage_limit, warn_percent, alarm_percent]
      properties:
        operator_address: {type: string, description: "Address for notices that concern no contract, such as a lost node; absent: nobody gets them.", x-go-type-skip-optional-pointer: true}
        warn_percent: {type: integer, format: uint64, minimum: 20, maximum: 100, description: "The use of an area or pool, in percent, at which the responsible address gets a warning."}
        alarm_percent: {type: integer, format: uint64, minimum: 20, maximum: 100, description: The percentage at which it gets a second warning.}
        offline_hours: {type: integer, format: uint64, minimum: 1, maximum: 8784, description: For how many hours an application with accounts works without the cluster (rule I7)., x-go-type-skip-optional-pointer: true}
        usage_hours: {type: integer, format: uint64, minimum: 1, maximum: 87840, description: For how many hours usage is kept.}
        retention_days: {type: integer, format: uint64, minimum: 1, maximum: 36500, description: After how many days history is deleted; 36500 is never (rule R3)., x-go-type-skip-optional-pointer: true}
        pseudonym_days: {type: integer, format: uint64, minimum: 0, maximum: 36500, x-omitempty: false, description: After how many days reports show pseudonyms; 0 is always (rule R5)., x-go-type-skip-optional-pointer: true}
        missed_per_thousand: {type: integer, format: uint64, minimum: 0, maximum: 500, x-omitempty: false, description: "The target of verdicts: how many needs in a thousand may get no seat within ten minutes.", x-go-type-skip-optional-pointer: true}
        job_wait_minutes: {type: integer, format: uint64, minimum: 0, maximum: 10080, x-omitempty: false, description: "The target of verdicts: how long jobs may wait on average.", x-go-type-skip-optional-pointer: true}
        currency: {type: string, description: The currency of the prices., x-go-type-skip-optional-pointer: true}
        usage_limit: {type: integer, format: uint64, minimum: 1000, maximum: 10000000, description: "How many rows of usage are kept at most, one for each pool, product and hour with a change."}
        request_ttl_seconds: {type: integer, format: uint64, minimum: 60, maximum: 604800, description: How long the outcome of a request id is remembered (rule E1).}
        request_limit: {type: integer, format: uint64, minimum: 1000, maximum: 10000000, description: How many outcomes are remembered at most (rule E1).}
        request_bytes: {type: integer, format: uint64, minimum: 1048576, maximum: 17179869184, description: How many bytes of outcomes are remembered at most (rule E1).}
      example: {request_ttl_seconds: 3600, request_limit: 250000, request_bytes: 268435456, usage_hours: 744, usage_limit: 250000, warn_percent: 80, alarm_percent: 95, offline_hours: 168, operator_address: ops@acme.example}
    SettingsChange:
      type: object
      additionalProperties: false
      description: Settings that you leave out stay as they are.
      minProperties: 1
      properties:
        operator_address: {type: string, maxLength: 254, pattern: "^([^@]+@[^@]+)?$", description: "An e-mail address; empty: nobody gets these notices."}
        warn_percent: {type: integer, format: uint64, minimum: 20, maximum: 100, description: "The use of an area or pool, in percent, at which the responsible address gets a warning."}
        alarm_percent: {type: integer, format: uint64, minimum: 20, maximum: 100, description: The percentage at which it gets a second warning.}
        offline_hours: {type: integer, format: uint64, minimum: 1, maximum: 8784, description: For how many hours an application with accounts works without the cluster (rule I7).}
        usage_hours: {type: integer, format: uint64, minimum: 1, maximum: 87840, description: For how many hours usage is kept.}
        retention_days: {type: integer, format: uint64, minimum: 1, maximum: 36500, description: After how many days history is deleted; 36500 is never (rule R3).}
        pseudonym_days: {type: integer, format: uint64, minimum: 0, maximum: 36500, description: After how many days reports show pseudonyms; 0 is always (rule R5)., x-omitempty: true}
        missed_per_thousand: {type: integer, format: uint64, minimum: 0, maximum: 500, description: "The target of verdicts: how many needs in a thousand may get no seat within ten minutes.", x-omitempty: true}
        job_wait_minutes: {type: integer, format: uint64, minimum: 0, maximum: 10080, description: "The target of verdicts: how long jobs may wait on average.", x-omitempty: true}
        currency: {type: string, description: The currency of the prices., minLength: 1, maxLength: 8}
        usage_limit: {type: integer, format: uint64, minimum: 1000, maximum: 10000000, description: "How many rows of usage are kept at most, one for each pool, product and hour with a change."}
        request_ttl_seconds: {type: integer, format: uint64, minimum: 60, maximum: 604800, description: How long the outcome of a request id is remembered (rule E1).}
        request_limit: {type: integer, format: uint64, minimum: 1000, maximum: 10000000, description: How many outcomes are remembered at most (rule E1).}
        request_bytes: {type: integer, format: uint64, minimum: 1048576, maximum: 17179869184, description: How many bytes of outcomes are remembered at most (rule E1).}
      example: {request_ttl_seconds: 7200}
    Exposure:
      type: object
      additionalProperties: false
      required: [safe, no_ride_out, unanchored, away]
      properties:
        safe: {type: integer, format: uint64, minimum: 0, description: "Seats that are anchored at their holder's site, or whose holder's site is not known."}
        no_ride_out: {type: integer, format: uint64, minimum: 0, description: Seats of pools without `ride_out`.}
        unanchored: {type: integer, format: uint64, minimum: 0, description: Seats whose program has asked for no anchor.}
        away: {type: integer, format: uint64, minimum: 0, description: "Seats that were last renewed at another site than their holder's."}
        sites:
          type: array
          items: {type: string}
          description: The sites whose networks are known.
          x-go-type-skip-optional-pointer: true
      example:
        safe: 120
        no_ride_out: 4
        unanchored: 0
        away: 1
        sites: [lyon, paris]
    DarkSite:
      type: object
      additionalProperties: false
      required: [site, leases, seats]
      properties:
        site: {type: string}
        leases: {type: integer, format: uint64, minimum: 0, description: "The leases that end: at once, or when their last renewal runs out."}
        seats: {type: integer, format: uint64, minimum: 0, description: Their seats.}
      example: {site: lyon, leases: 12, seats: 14}
    RidingSite:
      type: object
      additionalProperties: false
      description: A site that is cut off, with the seats that are kept for it (rule S2).
      required: [site, seats, leases, revoked, until, here]
      properties:
        site: {type: string, description: "The site, or the id of a node that has none."}
        seats: {type: integer, format: uint64, minimum: 0}
        leases: {type: integer, format: uint64, minimum: 1}
        revoked: {type: integer, format: uint64, minimum: 0, description: How many of these leases end as soon as the site is back.}
        until: {type: string, format: date-time, description: When the last of them ends if the site stays cut off.}
        here: {type: boolean, description: The node that answers is the one that is cut off.}
    AccessRole:
      description: The role of a token, certificate or user.
      type: string
      enum: [operator, site-operator, auditor, instance, client, vendor]
    PoolEntry: {description: "A pool that a client may use. `*` stands for all pools, and `VENDOR:*` for all of a vendor, also those that are created later.", type: string, minLength: 1, maxLength: 64, pattern: "^(\\*|[A-Za-z0-9][A-Za-z0-9._-]*(:\\*)?)$", x-go-type: string}
    TokenLimits:
      type: object
      additionalProperties: false
      minProperties: 1
      properties:
        max_leases: {type: integer, format: uint64, minimum: 0, maximum: 1000000000, description: 0 is no limit.}
        max_tickets: {type: integer, format: uint64, minimum: 0, maximum: 1000000000, description: 0 is no limit.}
        max_head_start: {type: integer, format: uint32, minimum: 0, maximum: 2592000, description: 0 leaves it to the pools.}
        pools:
          type: array
          minItems: 1
          maxItems: 64
          items: {$ref: "#/components/schemas/PoolEntry"}
          description: The pools in place of its present ones.
      example: {max_leases: 500000}
    MadeToken:
      type: object
      additionalProperties: false
      required: [id, name, role]
      properties:
        id: {type: integer, format: uint64, minimum: 0}
        name: {type: string}
        role: {type: string}
      example: {id: 9, name: farm, role: client}
    TokenCreation:
      type: object
      additionalProperties: false
      required: [name, role]
      properties:
        name: {$ref: "#/components/schemas/Name"}
        role: {$ref: "#/components/schemas/AccessRole"}
        expires: {type: string, format: date-time, description: "When the token expires; absent: never.", minLength: 20, maxLength: 35}
        site: {type: string, minLength: 1, maxLength: 64, pattern: "^[A-Za-z0-9][A-Za-z0-9._-]*$", description: For the role site-operator., x-go-type-skip-optional-pointer: true}
        instance: {type: integer, format: uint64, minimum: 1, maximum: 9007199254740991, description: "The instance's serial number, for the role instance.", x-go-type-skip-optional-pointer: true}
        pools:
          type: array
          minItems: 1
          maxItems: 64
          items: {$ref: "#/components/schemas/PoolEntry"}
          description: For the role client, sorted.
          x-go-type-skip-optional-pointer: true
        groups:
          type: array
          minItems: 1
          maxItems: 64
          items: {$ref: "#/components/schemas/Name"}
          description: "For the role client: the groups that its requests are in (rule W2)."
          x-go-type-skip-optional-pointer: true
        user: {type: string, minLength: 1, maxLength: 254, description: "The only user that a client can name; absent: any.", x-go-type-skip-optional-pointer: true}
        max_leases: {type: integer, format: uint64, minimum: 0, maximum: 1000000000, description: "How many leases the role client can have at a time; 0 is no limit. Absent: 250,000."}
        max_tickets: {type: integer, format: uint64, minimum: 0, maximum: 1000000000, description: "How many tickets the role client can have at a time; 0 is no limit. Absent: 25,000."}
        max_head_start: {type: integer, format: uint32, minimum: 1, maximum: 2592000, description: "For the role client: the seconds of `head_start` that it may claim, even if a pool allows less (rule Q8).", x-go-type-skip-optional-pointer: true}
        read_only: {type: boolean, description: "For the role instance: it changes nothing, and can't read the license key.", x-go-type-skip-optional-pointer: true}
        customer: {type: string, minLength: 1, maxLength: 254, description: "Only the contracts of this customer, with their instances, pools and requests.", x-go-type-skip-optional-pointer: true}
        only: {type: string, minLength: 1, maxLength: 9, pattern: ^(reports|help-desk|observe)$, description: "The one task that is left of the role: reports for an auditor, help-desk for a site-operator, observe for an operator.", x-go-type-skip-optional-pointer: true}
        names: {type: boolean, description: It may see names in reports., x-go-type-skip-optional-pointer: true}
        vendor: {type: string, minLength: 1, maxLength: 64, pattern: "^[A-Za-z0-9][A-Za-z0-9._-]*$", description: For the role vendor; needed only if the cluster has several., x-go-type-skip-optional-pointer: true}
        person: {type: string, minLength: 1, maxLength: 254, description: "Gives the role to the company account with this name (`oidc.user_claim`), and makes no secret. For the roles operator, site-operator and auditor.", x-go-type-skip-optional-pointer: true}
      example:
        name: render-farm
        role: client
        pools: [design]
        expires: "2027-01-01T00:00:00Z"
    TokenBootstrap:
      type: object
      additionalProperties: false
      properties:
        name: {$ref: "#/components/schemas/Name"}
      example: {name: first}
    Token:
      type: object
      additionalProperties: false
      required: [id, name, role, created, state]
      properties:
        id: {type: integer, format: uint64, minimum: 1, description: The number is never used again.}
        name: {$ref: "#/components/schemas/Name"}
        role: {$ref: "#/components/schemas/AccessRole"}
        site: {type: string, minLength: 1, maxLength: 64, pattern: "^[A-Za-z0-9][A-Za-z0-9._-]*$", description: For the role site-operator., x-go-type-skip-optional-pointer: true}
        instance: {type: integer, format: uint64, minimum: 1, maximum: 9007199254740991, description: "The instance's serial number, for the role instance.", x-go-type-skip-optional-pointer: true}
        pools:
          type: array
          minItems: 1
          maxItems: 64
          items: {$ref: "#/components/schemas/PoolEntry"}
          description: For the role client, sorted.
          x-go-type-skip-optional-pointer: true
        groups:
          type: array
          minItems: 1
          maxItems: 64
          items: {$ref: "#/components/schemas/Name"}
          description: "For the role client: the groups that its requests are in (rule W2)."
          x-go-type-skip-optional-pointer: true
        user: {type: string, minLength: 1, maxLength: 254, description: "The only user that a client can name; absent: any.", x-go-type-skip-optional-pointer: true}
        created: {type: string, format: date-time}
        expires: {type: string, format: date-time, description: "When the token expires; absent: never."}
        used: {type: string, format: date-time, description: "When it was last used, to about an hour; absent: never."}
        state:
          type: string
          enum: [active, expired]
          description: Expired tokens are refused, and stay listed until you revoke them.
        token: {type: string, description: "The secret, only in the answer to its creation.", x-go-type-skip-optional-pointer: true}
        max_leases: {type: integer, format: uint64, minimum: 1, description: "How many leases a client can have with it at a time, including lingering ones; absent: no limit.", x-go-type-skip-optional-pointer: true}
        max_tickets: {type: integer, format: uint64, minimum: 1, description: "How many tickets a client can have with it at a time, including those with an offer; absent: no limit.", x-go-type-skip-optional-pointer: true}
        leases: {type: integer, format: uint64, minimum: 0, description: Leases taken with it that have not ended. Only for tokens with a limit., x-go-type-skip-optional-pointer: true}
        tickets: {type: integer, format: uint64, minimum: 0, description: Tickets taken with it that are not gone. Only for tokens with a limit., x-go-type-skip-optional-pointer: true}
        max_head_start: {type: integer, format: uint32, minimum: 1, maximum: 2592000, description: "For the role client: the seconds of `head_start` that it may claim, even if a pool allows less (rule Q8).", x-go-type-skip-optional-pointer: true}
        read_only: {type: boolean, description: "For the role instance: it changes nothing, and can't read the license key.", x-go-type-skip-optional-pointer: true}
        customer: {type: string, minLength: 1, maxLength: 254, description: "Only the contracts of this customer, with their instances, pools and requests.", x-go-type-skip-optional-pointer: true}
        only: {type: string, minLength: 1, maxLength: 9, pattern: ^(reports|help-desk|observe)$, description: "The one task that is left of the role: reports for an auditor, help-desk for a site-operator, observe for an operator.", x-go-type-skip-optional-pointer: true}
        names: {type: boolean, description: It may see names in reports., x-go-type-skip-optional-pointer: true}
        vendor: {type: string, minLength: 1, maxLength: 64, pattern: "^[A-Za-z0-9][A-Za-z0-9._-]*$", description: For the role vendor; needed only if the cluster has several., x-go-type-skip-optional-pointer: true}
        maker: {type: string, description: The actor who made it., x-go-type-skip-optional-pointer: true}
        revoked: {type: string, format: date-time, description: When it was revoked.}
        made:
          type: array
          items: {$ref: "#/components/schemas/MadeToken"}
          description: "In the answer to a revocation: the tokens in force that it made, also through other tokens."
          x-go-type-skip-optional-pointer: true
        revision: {$ref: "#/components/schemas/Revision"}
        person: {type: string, description: Whose company account has the role. Such a token has no secret., x-go-type-skip-optional-pointer: true}
      example:
        id: 7
        name: render-farm
        role: client
        pools: [design]
        created: "2026-09-01T09:00:00Z"
        expires: "2027-01-01T00:00:00Z"
        state: active
    TokenList:
      type: object
      additionalProperties: false
      required: [tokens]
      properties:
        tokens:
          type: array
          items: {$ref: "#/components/schemas/Token"}
        next: {type: integer, format: uint64, minimum: 1, description: The `after` of the next page; absent on the last one., x-go-type-skip-optional-pointer: true}
    Principal:
      type: object
      additionalProperties: false
      required: [kind, actor, role]
      properties:
        kind:
          type: string
          enum: [file, token, certificate, oidc]
          description: "How you proved who you are: with a token in the node's configuration, an API token, a certificate or an OpenID Connect token."
        actor: {type: string, description: Your name in the audit trail.}
        role: {type: string, description: "The role; `root` for the operator's token of the node's configuration, which may do everything."}
        site: {type: string, minLength: 1, maxLength: 64, pattern: "^[A-Za-z0-9][A-Za-z0-9._-]*$", description: For the role site-operator., x-go-type-skip-optional-pointer: true}
        instance: {type: integer, format: uint64, minimum: 1, maximum: 9007199254740991, description: "The instance's serial number, for the role instance.", x-go-type-skip-optional-pointer: true}
        pools:
          type: array
          minItems: 1
          maxItems: 64
          items: {$ref: "#/components/schemas/Name"}
          description: For the role client, sorted. In place of a wildcard it has the first 64 pools that it covers now.
          x-go-type-skip-optional-pointer: true
        user: {type: string, minLength: 1, maxLength: 254, description: "The only user that a client can name; absent: any.", x-go-type-skip-optional-pointer: true}
        person: {type: string, description: "The name under which you have seats; absent: you are no person.", x-go-type-skip-optional-pointer: true}
        issuer: {type: string, description: "The OpenID Connect issuer, for the kind oidc.", x-go-type-skip-optional-pointer: true}
        subject: {type: string, description: "The user's id at the issuer (sub), for the kind oidc.", x-go-type-skip-optional-pointer: true}
        token: {$ref: "#/components/schemas/Token"}
        customer: {type: string, minLength: 1, maxLength: 254, description: "Only the contracts of this customer, with their instances, pools and requests.", x-go-type-skip-optional-pointer: true}
        only: {type: string, minLength: 1, maxLength: 9, pattern: ^(reports|help-desk|observe)$, description: "The one task that is left of the role: reports for an auditor, help-desk for a site-operator, observe for an operator.", x-go-type-skip-optional-pointer: true}
        names: {type: boolean, description: It may see names in reports., x-go-type-skip-optional-pointer: true}
        vendor: {type: string, minLength: 1, maxLength: 64, pattern: "^[A-Za-z0-9][A-Za-z0-9._-]*$", description: For the role vendor; needed only if the cluster has several., x-go-type-skip-optional-pointer: true}
      example:
        kind: token
        actor: token-7
        role: client
        pools: [design]
    Name: {description: "The name of a vendor, instance, area, product or pool: letters, digits, then also . _ -", type: string, minLength: 1, maxLength: 64, pattern: "^[A-Za-z0-9][A-Za-z0-9._-]*$", x-go-type: string}
    Line: {description: "A text of one line without control characters, at most 254 bytes of UTF-8.", type: string, minLength: 1, maxLength: 254, x-go-type: string}
    Time: {description: A time (RFC 3339)., type: string, format: date-time, minLength: 20, maxLength: 35, x-go-type: time.Time}
    NodeID: {description: The id of a node., type: string, minLength: 1, maxLength: 63, pattern: "^[a-z0-9][a-z0-9-]*$", x-go-type: string}
    Count: {description: A number of accounts or seats., type: integer, format: uint64, minimum: 0, maximum: 1000000000, x-go-type: uint64}
    Quantities:
      description: A number for each area, for at most 64 areas. Their names are like other names.
      type: object
      maxProperties: 64
      additionalProperties: {$ref: "#/components/schemas/Count"}
      example: {primary: 15, extranet: 20}
    SomeQuantities:
      description: A number for each area, for 1 to 64 areas.
      type: object
      minProperties: 1
      maxProperties: 64
      additionalProperties: {$ref: "#/components/schemas/Count"}
      example: {primary: 15}
    ContractName: {description: "A contract's id, or VENDOR:ID. You need the vendor only if several use the id. `own:POOL` stands for a pool's own seats (rule V4).", type: string, minLength: 1, maxLength: 64, pattern: "^([A-Za-z0-9][A-Za-z0-9._-]{0,63}:)?[A-Za-z0-9][A-Za-z0-9._-]{0,63}$", x-go-type: string}
    VendorAdmission:
      type: object
      additionalProperties: false
      required: [name, keys]
      properties:
        name: {$ref: "#/components/schemas/Name"}
        keys: {type: string, minLength: 1, maxLength: 16384, description: "Up to 16 public keys as PEM, the most senior first."}
      example:
        name: north
        keys: |
          -----BEGIN PUBLIC KEY-----
          MCowBQYDK2VwAyEAGb9ECWmEzf6FQbrBZ9w7lshQhqowtrbLDFw4rXAxZuE=
          -----END PUBLIC KEY-----
    VendorRenaming:
      type: object
      additionalProperties: false
      required: [name]
      properties:
        name: {$ref: "#/components/schemas/Name"}
      example: {name: themis}
    Vendor:
      type: object
      additionalProperties: false
      required: [name, keys]
      properties:
        name: {$ref: "#/components/schemas/Name"}
        keys:
          type: array
          items: {$ref: "#/components/schemas/KeyID"}
          description: Its keys in force, the most senior first.
        admitted: {type: string, format: date-time, description: Absent if the cluster has had the vendor from the start.}
        removed: {type: string, format: date-time, description: Absent unless it is removed.}
        contracts: {type: integer, format: uint64, minimum: 0, description: "In the answer to a change: how many contracts left or came back with it.", x-go-type-skip-optional-pointer: true}
        tokens: {type: integer, format: uint64, minimum: 0, description: "In the answer to a removal: how many tokens were revoked.", x-go-type-skip-optional-pointer: true}
        revision: {$ref: "#/components/schemas/Revision"}
      example:
        name: north
        keys: [9f86d081884c7d65]
        admitted: "2026-09-01T08:00:00Z"
    VendorList:
      type: object
      additionalProperties: false
      required: [vendors]
      properties:
        vendors:
          type: array
          items: {$ref: "#/components/schemas/Vendor"}
          description: The first vendor, and then the others by name.
