# Code generated from api/spec by `make generate`. DO NOT EDIT.
openapi: 3.0.3
info:
  title: licet
  version: "1"
  license: {name: Apache-2.0, url: https://www.apache.org/licenses/LICENSE-2.0}
  description: |
    licet is a license server that runs as a cluster. Every node serves this API, so you can send a request to any node.
    
    **Authentication**: every request needs a bearer token (RFC 6750) or a client certificate with a role, unless the
    operation is marked as open. 401 `unauthorized` means that the node couldn't identify you. 403 `forbidden` means that
    your token or certificate doesn't allow the request.
    
    **Errors** are RFC 9457 problem details (`application/problem+json`) with a stable `code`. Each operation lists its
    codes by status in `x-problems`. In addition, an unknown path returns 404 `route_not_found`, and an unsupported method
    returns 405 `method_not_allowed` with an `Allow` header.
    
    **Retries**: every write has a request id in `Idempotency-Key` (rule E1). If you repeat a write with the same id,
    through any node, you get the recorded outcome with `Licet-Repeated: true`. After `outcome_unknown`, `internal` or a
    broken connection, the write may or may not have been applied, so send it again with the same `Idempotency-Key`. All
    other errors mean that nothing was changed.
    
    **Rate limits**: if you send too many requests, the node returns 429 `rate_limited`, with `Retry-After` in whole
    seconds. The request was not processed. Send it again with the same `Idempotency-Key`, either after that time or to
    another node at once. Each item of a bulk request counts as one request. Only `getHealth` and `getReadiness` have no
    rate limit.
    
    **Validation** is strict. The node rejects fields and parameters that are unknown, repeated, missing or of the wrong
    type, and it rejects a body if the operation takes none. Numbers must be plain decimal integers. Later releases
    add fields to responses, although the schemas forbid additional properties, so ignore those that you don't know.
    
    **Directories** provision named users with SCIM 2.0 (RFC 7643, RFC 7644) under `/scim/v2`. These routes ignore unknown
    fields and parameters. Their errors are in SCIM format, and embed the usual problem details.
    
    **Timeouts**: a request times out after `Licet-Timeout-Ms` or after the node's own timeout, whichever is shorter.
    
    **Members**: to follow the cluster's members (rule E5), send `Licet-Cluster: unknown` with an authenticated
    request. The response lists their addresses in `Licet-Endpoints`, where `unknown` stands for members that the node
    has not reached. It also has a new value for `Licet-Cluster`. Send that value from then on, and you get the list
    only when it has changed. A node of another cluster rejects the value with 401 `unauthorized` and the fact
    `meant_for`, so try another address.
    
    **Tracing**: if the node sends traces to a collector, it continues the trace in your `traceparent` and `tracestate`
    headers (W3C Trace Context).
servers:
  - {url: /}
security:
  - bearer: []
tags:
  - {name: contracts, description: "Signed contracts, which say what a vendor has sold to a customer."}
  - {name: vendors, description: The vendors whose contracts the cluster accepts.}
  - {name: customers, description: The customers that a vendor hosts on its cluster.}
  - {name: instances, description: "Installations of an application, each with an allocation of a contract's named users."}
  - {name: activations, description: Activation of instances with their license keys.}
  - {name: accounts, description: The named users that licet stores for an instance. The API calls them accounts.}
  - {name: directories, description: "Provisioning of named users from a directory with SCIM 2.0 (RFC 7643, RFC 7644)."}
  - {name: notices, description: "Notifications, their recipients and their deliveries."}
  - {name: requests, description: License requests from a customer to the vendor.}
  - {name: pools, description: Pools of floating seats or shared resources.}
  - {name: checkouts, description: Checking out seats.}
  - {name: leases, description: Seats in use. Each granted checkout creates one lease.}
  - {name: projects, description: Projects that hold a project token from a pool.}
  - {name: uses, description: Uses of counted products.}
  - {name: queue, description: "Queued requests for seats, each with a ticket."}
  - {name: groups, description: "Groups of users, machines and networks, for use in access rules."}
  - {name: observations, description: Monitoring of other license servers.}
  - {name: tokens, description: API tokens and their roles.}
  - {name: settings, description: Cluster-wide settings and prices.}
  - {name: keys, description: The public keys of vendors and of the cluster.}
  - {name: people, description: "Search, and the seats and history of one person."}
  - {name: audit, description: "The audit trail, the event stream, reports and personal data."}
  - {name: cluster, description: "Cluster membership, keys, backup and restore."}
  - {name: sites, description: Seats at sites that are isolated by a network partition or have lost power.}
  - {name: node, description: "The health, status and metrics of the node that receives the request."}
paths:
  /v1/instances/{serial}/accounts:
    get:
      operationId: listAccounts
      tags: [accounts]
      summary: Lists the named users of an instance, sorted by name (rule A1).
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
          description: A page of users.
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
      summary: Creates a named user.
      description: The user is active and uses a named-user license, unless you create them as blocked (rules A1, A2).
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden, person_blocked]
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
          description: The user that a dry run would create.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
            Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
            Licet-Warning: {$ref: "#/components/headers/Licet-Warning"}
            Idempotency-Key: {$ref: "#/components/headers/Idempotency-Key"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/AccountChanged"}
        "201":
          description: The new user.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
            Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
            Licet-Warning: {$ref: "#/components/headers/Licet-Warning"}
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
      summary: Returns a named user.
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
          description: The user.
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
      summary: Blocks, unblocks, moves or renames a named user, or exempts them from being blocked as dormant.
      description: Blocking keeps the user's data and frees their license. Unblocking a user, or moving an active user to another area, needs a free license. A renamed user keeps their state and license (rules A1, A2, A4, A9). If an administrator has blocked a user whom the directory no longer lists, unblocking changes the reason to `directory`.
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden, person_blocked]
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
          description: The updated user.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
            Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
            Licet-Warning: {$ref: "#/components/headers/Licet-Warning"}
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
      summary: Deletes a named user (rule A4).
      description: An administrator's deletion is permanent. With an instance's token, the user loses their license at once, but licet keeps their record for 30 days, in which creating or unblocking the user brings it back.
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
          description: The deleted user.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
            Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
            Licet-Warning: {$ref: "#/components/headers/Licet-Warning"}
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
  /v1/instances/{serial}/moves:
    post:
      operationId: moveAccounts
      tags: [accounts]
      summary: Moves named users to another instance, all or none (rule A13).
      description: The users keep all their data, including blocks and last days. You must manage both instances.
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "404": [account_not_found, area_not_found, instance_not_found]
        "409": [account_exists, contract_ended, contract_exhausted, contract_not_started, instance_reports, seat_limit_reached, share_exceeded]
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
            schema: {$ref: "#/components/schemas/AccountMove"}
      responses:
        "200":
          description: The number of users that were added to the other instance.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
            Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
            Licet-Warning: {$ref: "#/components/headers/Licet-Warning"}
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
  /v1/instances/{serial}/dormant/block:
    post:
      operationId: blockDormant
      tags: [accounts]
      summary: Blocks the named users who haven't logged in for a given number of days.
      description: The users are marked as `dormant`, and become active again at their next login if a license is free (rule A9). The first 1,000 are blocked at once, and the rest shortly afterwards. Nobody is blocked until the instance has reported a login.
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "404": [instance_not_found]
        "409": [instance_reports, no_logins]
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
          description: The users who were blocked.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
            Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
            Licet-Warning: {$ref: "#/components/headers/Licet-Warning"}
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
      summary: Sets a rule that blocks dormant users automatically, starting now.
      description: The instance shows the rule as `dormant_days`. Users become dormant at midnight UTC. The rule blocks nobody until the instance has reported at least one login (rule A9).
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
          description: The users who were blocked now.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
            Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
            Licet-Warning: {$ref: "#/components/headers/Licet-Warning"}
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
      summary: Removes the rule that blocks dormant users automatically (rule A9).
      description: Users who are already blocked stay blocked until their next login.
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
          description: The instance no longer has the rule.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
            Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
            Licet-Warning: {$ref: "#/components/headers/Licet-Warning"}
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
      summary: Returns the maximum, active and blocked named users in each area of an instance (rule A5).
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
      summary: Exports all named users of an instance as CSV (rule A5).
      description: The file follows RFC 4180 and is sorted by name. Its columns are `name`, `area` and `account state`, which is `Yes` for an active user and `No` for a blocked one. The export is a consistent snapshot, however long the download takes. You can pass its `ETag` to a sync in `If-Match`.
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
          description: The users.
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
      summary: Imports named users from a CSV file.
      description: Either all users are created or none is (rule A2). The file can be an unmodified export from a directory, or have the columns `name`, `area` and `account state` (`Yes` or `No`). docs/reference/user-lists.md lists the formats. If the import is rejected, the error gives the line number of each invalid row, or names the parameter that resolves the problem. If the file is too large for one request, upload it in parts with `stageAccounts`.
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
        "501": [unsupported]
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
          description: The number of users that were created.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
            Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
            Licet-Warning: {$ref: "#/components/headers/Licet-Warning"}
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
        "501": {$ref: "#/components/responses/Unsupported"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
  /v1/instances/{serial}/imports/staged:
    post:
      operationId: importStaged
      tags: [accounts]
      summary: Imports named users from a staged list.
      description: Either all users are created or none is (rule A2). Upload the list with `stageAccounts` first.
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
        "501": [unsupported]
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
          description: The number of users that were created.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
            Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
            Licet-Warning: {$ref: "#/components/headers/Licet-Warning"}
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
        "501": {$ref: "#/components/responses/Unsupported"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
  /v1/instances/{serial}/stagings/{staging}:
    delete:
      operationId: dropStaged
      tags: [accounts]
      summary: Deletes a staged list that you no longer need.
      description: A staged list is kept after a dry run, and after errors that you can correct, so that you can send the request again. Unless you delete it, it takes up staging space for an hour.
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
          description: The list was deleted.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
            Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
            Licet-Warning: {$ref: "#/components/headers/Licet-Warning"}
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
      summary: Uploads one part of a list of named users that is too large for one request.
      description: If you send a part again, it replaces the earlier upload. The staged list is deleted once it has been used, or an hour after its last part was uploaded.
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
          description: What has been staged so far.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
            Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
            Licet-Warning: {$ref: "#/components/headers/Licet-Warning"}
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
      summary: Synchronises the named users of an instance with a list from a directory, in one atomic step.
      description: A sync doesn't fail for lack of licenses. Users who get no license are created as blocked, and later syncs activate them in the order in which they were blocked. Users whom the list marks as `blocked` lose their licenses. Users who aren't in the list are left unchanged, unless you set `block_missing` (rule A3).
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "404": [area_not_found, instance_not_found]
        "409": [account_exists, account_twice, contract_ended, contract_not_started, customer_limit_reached, instance_reports, too_many_disabled, too_many_missing]
        "410": [instance_removed]
        "412": [changed_meanwhile]
        "413": [body_too_large]
        "415": [unsupported_media_type]
        "422": [idempotency_mismatch, invalid]
        "500": [internal]
        "501": [unsupported]
        "503": [clock_skew, no_leader, not_initialised, not_ready, overloaded, shutting_down, superseded]
        "504": [outcome_unknown, timeout]
      parameters:
        - {$ref: "#/components/parameters/Serial"}
        - {$ref: "#/components/parameters/BlockMissing"}
        - {$ref: "#/components/parameters/BlockDisabled"}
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
          description: The result for each user.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
            Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
            Licet-Warning: {$ref: "#/components/headers/Licet-Warning"}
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
        "501": {$ref: "#/components/responses/Unsupported"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
  /v1/instances/{serial}/syncs/staged:
    post:
      operationId: syncStaged
      tags: [accounts]
      summary: Synchronises the named users of an instance with a staged list, in one atomic step (rule A3).
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "404": [area_not_found, instance_not_found, staging_not_found]
        "409": [account_exists, account_twice, contract_ended, contract_not_started, customer_limit_reached, instance_reports, staging_incomplete, staging_mismatch, too_many_disabled, too_many_missing]
        "410": [instance_removed]
        "412": [changed_meanwhile]
        "413": [body_too_large]
        "415": [unsupported_media_type]
        "422": [idempotency_mismatch, invalid]
        "500": [internal]
        "501": [unsupported]
        "503": [clock_skew, no_leader, not_initialised, not_ready, overloaded, shutting_down, superseded]
        "504": [outcome_unknown, timeout]
      parameters:
        - {$ref: "#/components/parameters/Serial"}
        - {$ref: "#/components/parameters/BlockMissing"}
        - {$ref: "#/components/parameters/BlockDisabled"}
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
          description: The result for each user.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
            Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
            Licet-Warning: {$ref: "#/components/headers/Licet-Warning"}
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
        "501": {$ref: "#/components/responses/Unsupported"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
  /v1/contracts/{id}/totals:
    get:
      operationId: getContractTotals
      tags: [accounts]
      summary: Returns the maximum, active and blocked named users in each area, across all instances of a contract (rule A5).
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
      summary: Checks whether a named user may log in.
      description: The check covers the user, the instance and the contract (rule A8). A denied login is a normal response with status 200. The first allowed login of each day is recorded as the user's last login. A dormant user becomes active again if a license is free (rule A9).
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
        - {$ref: "#/components/parameters/ProofVersion"}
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
          description: Whether the user may log in, and if not, why.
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
      summary: Returns the signed offline permit, which lets an application work without the cluster (rule I7).
      description: The permit is valid for the time in the `offline_hours` setting, but never beyond the end of the contract. If you authenticate with the license key, the permit covers no users.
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
          description: The offline permit.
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
      summary: Activates an instance with its license key.
      description: An instance that manages its own users reports the number of active users per area in `active`. Areas that you omit keep their last count. The response says how many users must be removed or blocked in each area (rules I4, I5, I6). Counts above the allocation are accepted and recorded. You can use the license key itself as the bearer token.
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "404": [instance_not_found]
        "409": [contract_ended, contract_not_started, instance_keeps_accounts, key_stale]
        "410": [instance_removed]
        "413": [body_too_large]
        "415": [unsupported_media_type]
        "422": [idempotency_mismatch, invalid, key_invalid]
        "500": [internal]
        "503": [clock_skew, no_leader, not_initialised, not_ready, overloaded, shutting_down, superseded]
        "504": [outcome_unknown, timeout]
      parameters:
        - {$ref: "#/components/parameters/Sender"}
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
            Licet-Warning: {$ref: "#/components/headers/Licet-Warning"}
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
      summary: Requests a license for one more user, for an instance that manages its own users.
      description: If the request succeeds, licet counts the user at once. Create the user within a minute, and then report your counts. During that minute, reporting a lower count doesn't free the license (rule I6).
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
          description: The user may be added. The instance's counts include the new user.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
            Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
            Licet-Warning: {$ref: "#/components/headers/Licet-Warning"}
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
      summary: Clears the user counts that an instance has reported (rule I5).
      description: The instance stays activated, and can then store its named users in licet instead.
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
            Licet-Warning: {$ref: "#/components/headers/Licet-Warning"}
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
      summary: Lists entries of the audit trail, which records every write and its outcome.
      description: By default, you get the newest matching entries. Use `before` to page backwards, or `after` to page forwards. Within a page, entries are always in chronological order. Entries that are no longer in the replicated state come from the responding node's files, if it has them, and `source` says where each entry came from. One request searches at most 20,000 entries, so a short page isn't necessarily the last one. If you set `pool`, `user`, `lease` or `renewals=false`, entries include `event` and `result`, as in the event stream.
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
          description: Starts with the first entry at or after this time, and pages forwards like `after`.
          schema: {$ref: "#/components/schemas/Time"}
        - name: without
          in: query
          description: A comma-separated list of the kinds of write to omit.
          schema: {type: string, pattern: "^[a-z][a-z_]{0,63}(,[a-z][a-z_]{0,63})*$", maxLength: 1000}
        - name: results
          in: query
          description: Includes `event` and `result` in every entry.
          schema: {type: boolean, default: false}
        - {$ref: "#/components/parameters/Consistency"}
        - {$ref: "#/components/parameters/MinIndex"}
        - {$ref: "#/components/parameters/Timeout"}
      responses:
        "200":
          description: A page of audit entries.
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
      summary: Returns one audit entry, including the reason if the write was rejected.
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
          description: The audit entry.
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
      summary: Streams each write as a server-sent event as soon as it is committed.
      description: |-
        Each event is an entry of the audit trail, and its `data` is an `AuditRow` with `event` and `result`, on one line of JSON. Every node sends the same events with the same ids, in the same order. A stream lasts until you disconnect, or for at most an hour. To resume it, send the last id to any node. Without an id, the stream starts with the next write. The node also sends the current id without an event, at the start and about every 15 seconds.
        
        A stream also ends if you don't read an event within 10 seconds, if the node stops or loses contact with the cluster, or if your token expires or is revoked. Streams count towards the limits on waiting requests (`limits.waits` and `limits.waits_each`). The node never skips entries: if it doesn't have the next one, it returns 404 `audit_row_not_found`.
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
          description: The event stream.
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
      summary: Exports all data that is stored about a person (rule R4).
      description: The node searches its whole audit trail and streams the response as it goes. Other people's names are omitted. You send the name in the body so that proxies don't log it.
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
          description: The person's data.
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
      summary: Erases a person's data from the whole cluster, or from the data of one customer (rule R4).
      description: The node first searches its history for the person's former names and machines, which takes up to a minute. The data is then erased from the replicated state at once, and each node erases it from its disk afterwards. A node has finished when `erased` in its status is at least the `Licet-Index` of this response.
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "409": [customer_limit_reached, erasure_readmits, last_operator_token, person_ambiguous, person_has_seats]
        "413": [body_too_large]
        "415": [unsupported_media_type]
        "422": [idempotency_mismatch, invalid]
        "500": [internal]
        "501": [unsupported]
        "503": [clock_skew, no_leader, not_initialised, not_ready, overloaded, shutting_down, superseded]
        "504": [outcome_unknown, timeout]
      parameters:
        - {$ref: "#/components/parameters/OfCustomer"}
        - {$ref: "#/components/parameters/Everywhere"}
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
          description: A summary of what was erased.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
            Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
            Licet-Warning: {$ref: "#/components/headers/Licet-Warning"}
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
        "501": {$ref: "#/components/responses/Unsupported"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
  /v1/reports/{report}:
    get:
      operationId: getReport
      tags: [audit]
      summary: Generates a report from this node's audit trail.
      description: The response is newline-delimited JSON, and each line has the progress in `percent`. Some lines carry a part of `points`, `holders`, `verdicts`, `charges` or `sessions`. The last line has either `answer`, or a `fault` with `code` and `detail`. `sessions` has the monthly peaks in `points`, and the answer of `named-users` has `named_users`. For `seat-hours`, each priced charge has its `rate` per hour, and the answer has each product's `costs` and, by department, each department's `totals`. `resource` has a shared resource's jobs in `sessions`, and its `busy` share and `outages` in the answer's `resource`. docs/reports.md explains the statistics.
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
          description: The report to generate. `verdict` is the recommendation of how many seats you need.
          schema:
            type: string
            enum: [usage, denials, holders, forecast, what-if, verdict, week, seat-hours, sessions, named-users, resource]
        - name: pool
          in: query
          description: Limits the report to this pool. Required for `what-if` and `resource`, and not allowed for `verdict`.
          schema: {$ref: "#/components/schemas/Name"}
        - name: product
          in: query
          description: Limits the report to this product.
          schema: {$ref: "#/components/schemas/Name"}
        - name: user
          in: query
          description: Limits `denials` to this person. It requires `names`.
          schema: {$ref: "#/components/schemas/Line"}
        - name: vendor
          in: query
          description: Limits the report to this vendor's pools.
          schema: {$ref: "#/components/schemas/Name"}
        - name: contract
          in: query
          description: Limits `named-users` to this contract.
          schema: {$ref: "#/components/schemas/ContractName"}
        - name: resource
          in: query
          description: For `resource`, the `id` of the shared resource.
          schema: {type: integer, format: uint64, minimum: 1, maximum: 281474976710656}
        - name: server
          in: query
          description: Limits the report to the pools of this monitored server.
          schema: {$ref: "#/components/schemas/Name"}
        - name: own
          in: query
          description: Leaves out the pools and contracts of hosted customers, as `verdict` and `named-users` always do.
          schema: {type: boolean, default: false}
        - name: from
          in: query
          description: The start of the period, inclusive.
          schema: {$ref: "#/components/schemas/Time"}
        - name: to
          in: query
          description: The end of the period, exclusive.
          schema: {$ref: "#/components/schemas/Time"}
        - name: by
          in: query
          description: "How to group the results. For `usage`: day, hour, month or all. For `denials`: reason, user, pool, product, site, hour, day or selection. For `seat-hours`: site, group, department, user, cost-centre or reservation."
          schema:
            type: string
            enum: [day, hour, month, all, reason, user, pool, product, site, group, department, cost-centre, reservation, selection]
        - name: per
          in: query
          description: What `usage` reports separately. `product` covers all of a product's pools, and `pool-product` each of them. `forecast` accepts only `pool` or `product`, and always reports on single pools.
          schema:
            type: string
            enum: [pool, product, pool-product, site, total]
        - name: within
          in: query
          description: The time in seconds within which a request must get a seat to count as served. Defaults to 600.
          schema: {type: integer, minimum: 1, maximum: 31622400}
        - name: idle
          in: query
          description: The time in seconds after which a seat is reported as possibly idle. Defaults to 43200 (12 hours).
          schema: {type: integer, minimum: 1, maximum: 31622400}
        - name: seats
          in: query
          description: For `what-if`, up to nine changes in the number of seats to simulate, separated by commas.
          schema: {type: string, minLength: 1, maxLength: 120, pattern: "^[0-9,-]+$"}
        - name: zone
          in: query
          description: For `usage`, `denials` and `week`, the time zone of days, months and weekdays, such as Europe/Paris. Defaults to UTC. For a zone without a name, give the seconds by which it is ahead of UTC, and the Unix time and new offset of up to 99 changes, as in `3600,1774746000:7200`.
          schema: {type: string, minLength: 1, maxLength: 64, pattern: "^[A-Za-z0-9/_+-]+$"}
        - name: names
          in: query
          description: Shows real names instead of pseudonyms (rule R5).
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
      summary: Checks out seats, or queues the request if none are free.
      description: The response contains a secret `handle`, which you need to renew or check in the lease, or to keep alive or claim the ticket. A retry with the same `Idempotency-Key` returns the same handle. A borrowed seat also comes with a signed `token` (rules K1 to K6). If you set `queue`, each request that has to wait gets its own ticket (rules Q1, Q5). If you omit `pool`, licet chooses a pool and names it in the response (rule K8).
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [borrow_barred, forbidden, person_blocked, user_barred]
        "404": [no_pool, pool_not_found, product_not_in_pool, seat_not_found]
        "409": [borrow_beyond_terms, borrow_forbidden, borrow_low_water, borrow_needs_lock, borrow_not_allowed, borrow_not_movable, borrow_too_long, cap_reached, client_limit_reached, contract_ended, contract_not_started, count_above_limit, customer_limit_reached, customer_removed, customer_suspended, head_start_too_long, lease_not_replaced, limit_reached, limit_too_small, pool_ended, pool_full, pool_inactive, pool_stale, product_ambiguous, product_counted, product_not_granted, project_busy, project_not_allowed, project_open_as_mono, project_open_as_team, project_required, quantity_reached, queue_ahead, queue_full, release_not_covered, seat_in_use, seat_out_of_service, seats_reserved, token_is_one, ttl_out_of_bounds, user_queue_full]
        "413": [body_too_large]
        "415": [unsupported_media_type]
        "422": [idempotency_mismatch, invalid]
        "500": [internal]
        "503": [clock_skew, no_leader, not_initialised, not_ready, overloaded, shutting_down, superseded]
        "504": [outcome_unknown, timeout]
      parameters:
        - {$ref: "#/components/parameters/DryRun"}
        - {$ref: "#/components/parameters/IdempotencyKey"}
        - {$ref: "#/components/parameters/Prove"}
        - {$ref: "#/components/parameters/ProofVersion"}
        - {$ref: "#/components/parameters/Seen"}
        - {$ref: "#/components/parameters/RideOut"}
        - {$ref: "#/components/parameters/Resume"}
        - {$ref: "#/components/parameters/Timeout"}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/Checkout"}
      responses:
        "200":
          description: The lease or ticket that a dry run would create, without `handle` and `token`.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
            Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
            Licet-Warning: {$ref: "#/components/headers/Licet-Warning"}
            Idempotency-Key: {$ref: "#/components/headers/Idempotency-Key"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/CheckoutDone"}
        "201":
          description: The new lease.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
            Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
            Licet-Warning: {$ref: "#/components/headers/Licet-Warning"}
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
            Licet-Warning: {$ref: "#/components/headers/Licet-Warning"}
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
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
  /v1/checkouts/explain:
    post:
      operationId: explainCheckout
      tags: [checkouts]
      summary: Explains whether a checkout would be granted, condition by condition.
      description: This request changes nothing (rule K7). A real checkout would be denied because of the first condition that fails. If you omit `pool`, the response has the result for each pool that licet would try.
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "404": [no_pool]
        "409": [product_ambiguous]
        "413": [body_too_large]
        "415": [unsupported_media_type]
        "500": [internal]
        "503": [no_leader, not_initialised, not_ready, overloaded, shutting_down]
        "504": [index_timeout, timeout]
      parameters:
        - name: address
          in: query
          description: The IP address to check network rules against. Defaults to the caller's address (rule W1).
          schema: {type: string, minLength: 2, maxLength: 45}
        - name: users_token
          in: query
          description: Checks the request against the client token of the user's last checkout on that host, instead of your own token. If the audit trail has no such checkout, the response has `denying_tokens`. It has no effect unless you may look up other people.
          schema: {type: boolean, default: false}
        - name: ticket
          in: query
          description: The user's ticket to explain in `waits_for`. By default, licet looks for one from the same host.
          schema: {type: integer, format: uint64, minimum: 1, maximum: 9007199254740991}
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
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
  /v1/bulk:
    post:
      operationId: bulk
      tags: [checkouts]
      summary: Runs up to 1,000 checkouts, renewals and check-ins in one request.
      description: The items run in order, and each one succeeds or fails independently. If an item fails, its result says why. The whole request is a single write, so a retry returns the same results.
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
            Licet-Warning: {$ref: "#/components/headers/Licet-Warning"}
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
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
  /v1/cluster/members:
    get:
      operationId: listMembers
      tags: [cluster]
      summary: Lists the members of the cluster.
      description: The node that receives the request queries all members.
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
      summary: Lists the API addresses of the members, for use in a connection file.
      description: This route is for a customer's administrator, who may not list the members. A member that doesn't respond may be missing from the list. If the cluster has a public address (`http.public_url`), the list has only that address.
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
          description: The addresses at which the members serve the API.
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
      description: Use this for a node that is permanently gone. To remove a node that is still running, send it `POST /v1/cluster/leave` instead. A removed node can rejoin only through `POST /v1/cluster/members/{id}/replace`, or with a join token from an operator.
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
        - name: force
          in: query
          description: Removes a running voter even if the remaining voters have a quorum only with unhealthy members.
          schema: {type: boolean, default: false}
        - {$ref: "#/components/parameters/Timeout"}
      responses:
        "204":
          description: The member was removed.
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
      summary: Lets a node that has lost its data rejoin the cluster under its old id.
      description: For the next 30 seconds, the leader accepts an empty node that presents a certificate for this id. That node replaces the current or former member. Repeat the request until `GET /v1/cluster/members` shows that the member has data.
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
          description: The leader now accepts the replacement.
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
      summary: Transfers leadership to another voting member.
      description: If you omit the body or `to`, the leader chooses among the voters that it can reach. It picks the most preferred site, and then the most up-to-date voter there.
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
          description: Leadership was transferred.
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
      summary: Sets the cluster's time to match the clocks of its nodes.
      description: If the cluster's time is at least a minute ahead of the leader's clock, it is set back (rule D5). Contracts and pools that expired only because of the wrong time work again, and the signed usage reports record the change. With `forward`, the cluster instead accepts a forward jump of the clocks that it has been holding back (rule D3).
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
          description: The cluster's time before and after the change.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
            Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
            Licet-Warning: {$ref: "#/components/headers/Licet-Warning"}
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
  /v1/cluster/finalise:
    post:
      operationId: finaliseUpgrade
      tags: [cluster]
      summary: Finalises an upgrade now, instead of a day after the last node's.
      description: The new release's features and rules take effect, and you can no longer roll back (rule D7). The request fails while a member runs an older release. It changes nothing if the upgrade is already finalised.
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "422": [idempotency_mismatch, invalid]
        "500": [internal]
        "501": [unsupported]
        "503": [clock_skew, no_leader, not_initialised, not_ready, overloaded, shutting_down, superseded]
        "504": [outcome_unknown, timeout]
      parameters:
        - {$ref: "#/components/parameters/DryRun"}
        - {$ref: "#/components/parameters/IdempotencyKey"}
        - {$ref: "#/components/parameters/Timeout"}
      responses:
        "204":
          description: The upgrade is finalised.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
            Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
            Licet-Warning: {$ref: "#/components/headers/Licet-Warning"}
            Idempotency-Key: {$ref: "#/components/headers/Idempotency-Key"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "422": {$ref: "#/components/responses/Unprocessable"}
        "500": {$ref: "#/components/responses/Internal"}
        "501": {$ref: "#/components/responses/Unsupported"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
  /v1/cluster/gossip-key:
    get:
      operationId: listGossipKeys
      tags: [cluster]
      summary: Lists the gossip encryption keys of each member.
      description: The node that receives the request queries the other members. Each key is identified by a prefix of its hash. The keys themselves never leave the nodes.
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
      summary: Rotates the gossip encryption key on all members.
      description: All nodes accept the new key before any node uses it, and all nodes use it before any node discards the old one. Members that are unreachable get the key when they return. If a reachable member can't complete a step, the request fails with `rotation_incomplete`. Gossip keeps working, and you can send the same request again to continue the rotation.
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
      summary: Lists the cluster's signing keys, and which members can sign with the current one.
      description: The node that receives the request queries the other members. A private key leaves the nodes only in a backup that you request with `signing_key`.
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
      summary: Rotates the cluster's signing key.
      description: All reachable members store the new private key before the cluster signs with it. The other members get it when they return. Existing signatures stay valid. If a reachable member can't store the key, the request fails with `rotation_incomplete` and the cluster keeps using the old key. Send the same request to try again.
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
      description: From then on, the cluster rejects the license keys, borrow tokens, join tokens and backups that this key signed, and no longer lists it as a public key. You can't retire the current key. While contracts are bound to the key, the request fails, because their vendors' programs would stop. A dry run lists those contracts instead.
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
        - name: force
          in: query
          description: Retires the key even though contracts are bound to it.
          schema: {type: boolean, default: false}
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
            Licet-Warning: {$ref: "#/components/headers/Licet-Warning"}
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
      summary: Creates a token that lets one node join the cluster.
      description: If `cluster.require_join_token` is set, a node needs a join token in addition to its certificate. The token is valid only for the node that it names, until it expires. The cluster doesn't store it.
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
          description: The join token. Keep it secret.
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
      summary: Removes the node that receives the request from the cluster.
      description: If the node is the leader, it transfers leadership first. It is then removed from the voters, and stops serving requests.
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
          description: The node has left the cluster.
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
      summary: Downloads a backup of the cluster.
      description: "The backup is a consistent snapshot, however long the download takes, and is signed with the cluster's signing key. It contains the private key only if an operator requests it. The audit trail records such a request, so it can fail like a write. Make sure that the download completes: a restore detects a backup that was truncated or altered. A backup downloaded by an auditor doesn't contain webhook URLs."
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
        - name: history
          in: query
          description: Includes the audit trail and the statistics, which a rebuilt cluster needs for its reports. They are left out until an upgrade from 0.9.0 is finalised.
          schema: {type: boolean, default: false}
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
      summary: Restores a backup, replacing the cluster's data.
      description: Only the leader accepts this request. Pools, groups, settings and the allocations of instances come from the backup. Blocks, removals and revocations last, and named users who were deleted since return blocked (rule B1). The cluster keeps its id, keys, clock, numbering and audit trail, and forgets all request ids except this one. If the backup is its own, it also keeps the leases and tickets that fit into the backup's pools (rule K14). The leader responds once a quorum (a majority of the voting nodes) has the data. The cluster also takes the history that it lacks from the backup, and a new cluster continues the backup's audit trail (rule B7).
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "409": [leader_only, seats_at_risk, wrong_cluster]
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
          description: The id of the cluster whose data you want to replace. As a safeguard, any other cluster rejects the request.
          schema: {$ref: "#/components/schemas/Name"}
        - name: from
          in: query
          description: The id of the cluster that wrote the backup. Required if it differs from `into`.
          schema: {$ref: "#/components/schemas/Name"}
        - name: accept_overlap
          in: query
          description: Restores the backup even if that frees seats which an unreachable site may still be using. Otherwise the request fails with `seats_at_risk`.
          schema: {type: boolean, default: false}
        - name: users_as_in_backup
          in: query
          description: Makes the named users as in the backup, to undo a mass deletion. Removed instances return too, with new license keys. Erasures, revocations and blocks of people still last (rule B3).
          schema: {type: boolean, default: false}
        - name: history_only
          in: query
          description: Takes only the history that the cluster lacks from the backup, and changes nothing else.
          schema: {type: boolean, default: false}
        - {$ref: "#/components/parameters/DryRun"}
        - {$ref: "#/components/parameters/IdempotencyKey"}
        - {$ref: "#/components/parameters/Timeout"}
      requestBody:
        required: true
        content:
          application/vnd.licet.backup:
            schema: {type: string, format: binary}
      responses:
        "200":
          description: The backup that was restored, and the resulting state.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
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
  /v1/configuration:
    get:
      operationId: getConfiguration
      tags: [configuration]
      summary: Returns what administrators have set, without any secret (rule G1).
      description: A site operator gets only the pools and instances of their site. The response leaves out monitored pools, expired tokens and whatever belongs to hosted customers.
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
          description: The configuration.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Age-Ms: {$ref: "#/components/headers/Licet-Age-Ms"}
            ETag: {$ref: "#/components/headers/ETag"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Configuration"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
    post:
      operationId: configure
      tags: [configuration]
      summary: Creates, changes and deletes objects of the configuration, all or none (rule G1).
      description: You need the permissions of the single requests, except that an auditor may make a dry run. An object that already matches its definition stays untouched. If an object is rejected, the facts `object` and `position` say which, and the error can also be any other that its single request can get. Groups count in the order of their names.
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "404": [contract_not_found, pool_not_found, vendor_not_found]
        "409": [borrow_not_returnable, contract_ambiguous, contract_ended, contract_exhausted, contract_in_use, contract_not_started, customer_differs, group_in_use, history_at_risk, last_operator_token, not_prunable, pool_in_use, pool_name_taken, product_not_granted, seat_name_in_use, sequence_outdated, share_exceeded, terms_exceeded, vendor_differs]
        "412": [changed_meanwhile]
        "413": [body_too_large]
        "415": [unsupported_media_type]
        "422": [idempotency_mismatch, invalid]
        "500": [internal]
        "501": [unsupported]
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
            schema: {$ref: "#/components/schemas/ConfigurationChange"}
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
            Licet-Warning: {$ref: "#/components/headers/Licet-Warning"}
            Idempotency-Key: {$ref: "#/components/headers/Idempotency-Key"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/ConfigurationResult"}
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
        "501": {$ref: "#/components/responses/Unsupported"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
  /v1/endings:
    get:
      operationId: listEndings
      tags: [contracts]
      summary: Lists what expires soon and whom that affects, the earliest first.
      description: The list covers contracts and their extra seats and updates, pools, the licenses of monitored servers, and API tokens. It leaves out the pools, people and tokens that you may not list.
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "500": [internal]
        "503": [no_leader, not_initialised, not_ready, overloaded, shutting_down]
        "504": [index_timeout, timeout]
      parameters:
        - name: days
          in: query
          description: How many days to look ahead.
          schema: {type: integer, minimum: 1, maximum: 3650, default: 90}
        - {$ref: "#/components/parameters/Attention"}
        - {$ref: "#/components/parameters/Consistency"}
        - {$ref: "#/components/parameters/MinIndex"}
        - {$ref: "#/components/parameters/Timeout"}
      responses:
        "200":
          description: What expires.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Age-Ms: {$ref: "#/components/headers/Licet-Age-Ms"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/EndingList"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
  /v1/contracts:
    get:
      operationId: listContracts
      tags: [contracts]
      summary: Lists contracts, sorted by id.
      description: The list doesn't include the signed documents.
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "500": [internal]
        "503": [no_leader, not_initialised, not_ready, overloaded, shutting_down]
        "504": [index_timeout, timeout]
      parameters:
        - {$ref: "#/components/parameters/CustomerFilter"}
        - {$ref: "#/components/parameters/WithProduct"}
        - {$ref: "#/components/parameters/Attention"}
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
      summary: Imports a signed contract, or a new revision of one.
      description: A higher revision replaces a lower one. If its start date is in the future, it stays pending until then (rule C3). Importing the same revision with the same content changes nothing. However, if the key that signed a revision has been revoked, you can replace it with the same revision signed by an active key.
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
            Licet-Warning: {$ref: "#/components/headers/Licet-Warning"}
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
      summary: Returns the signed usage report of a contract for one month, for billing.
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
          description: The seats and named users that were in use during the month.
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
      summary: Lists the site quotas of a contract, and how much of each is used.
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
          description: The quotas, sorted by site.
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
      summary: Sets a site's quota, which limits how much of a contract its instances and pools can have.
      description: The quota is 0 for every area and product that you omit. A site that already has more than its quota keeps what it has (rule P8).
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
          description: The name of the site.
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
          description: The quota.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
            Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
            Licet-Warning: {$ref: "#/components/headers/Licet-Warning"}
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
      summary: Removes a site's quota.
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
          description: The name of the site.
          schema: {$ref: "#/components/schemas/Name"}
        - {$ref: "#/components/parameters/IfMatch"}
        - {$ref: "#/components/parameters/DryRun"}
        - {$ref: "#/components/parameters/IdempotencyKey"}
        - {$ref: "#/components/parameters/Timeout"}
      responses:
        "200":
          description: The contract and site whose quota was removed.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
            Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
            Licet-Warning: {$ref: "#/components/headers/Licet-Warning"}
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
      summary: Lists hosted customers, sorted by renewal date.
      description: Customers whose contracts have all expired come last, starting with the most recently expired.
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "500": [internal]
        "503": [no_leader, not_initialised, not_ready, overloaded, shutting_down]
        "504": [index_timeout, timeout]
      parameters:
        - {$ref: "#/components/parameters/Search"}
        - name: only
          in: query
          description: "Lists only some customers: those who have a purchase to renew, those whose trial is running, those with open license requests, or the suspended ones."
          schema:
            type: string
            enum: [renewals, trials, requests, suspended]
        - name: removed
          in: query
          description: Also lists the customers that were removed.
          schema: {type: boolean, default: false}
        - name: after
          in: query
          description: Where the page starts. Use `next` from the previous page.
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
      summary: Sets up a hosted customer from a signed contract, or adds a further order.
      description: This imports the contract, and creates a pool, a sign-in for the customer's administrator and a token for desktops. licet checks all steps before it runs the first one, and each step can fail with the same errors as its own route. You can repeat the request at any time, with any `Idempotency-Key`. A repeat completes an interrupted setup, but doesn't restore anything that has since been changed, deleted or revoked. The caller who created the tokens gets their secrets again, and a full operator gets the token for desktops (rule M13). A further contract or revision adds its seats to the pool that the customer already has (rule M11), and licet creates only the tokens that the customer doesn't have yet. It never replaces a revoked administrator's token. A shop can revise only the contracts that it has sold, and gets no token for a customer who has any other (rule M10).
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "409": [contract_ended, customer_differs, customer_exists, order_overtaken, person_has_role, pool_exists, pool_name_taken, revision_conflict, revision_stale]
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
          description: The customer's pools and tokens for this contract.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
            Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
            Licet-Warning: {$ref: "#/components/headers/Licet-Warning"}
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
  /v1/customers/{customer}/contracts:
    get:
      operationId: getCustomerContracts
      tags: [customers]
      summary: Returns a customer's contracts, from which a seller prepares the next order (rule M10).
      description: A new customer has no contracts. For a shop, the signature of each `document` is replaced by zeros, because a signed contract is what gets an order's secrets again.
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "500": [internal]
        "503": [no_leader, not_initialised, not_ready, overloaded, shutting_down]
        "504": [index_timeout, timeout]
      parameters:
        - {$ref: "#/components/parameters/CustomerName"}
        - {$ref: "#/components/parameters/Consistency"}
        - {$ref: "#/components/parameters/MinIndex"}
        - {$ref: "#/components/parameters/Timeout"}
      responses:
        "200":
          description: The contracts.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Age-Ms: {$ref: "#/components/headers/Licet-Age-Ms"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/CustomerContracts"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
  /v1/customers/{customer}/suspend:
    post:
      operationId: suspendCustomer
      tags: [customers]
      summary: Suspends a hosted customer (rule M8).
      description: The customer's checkouts, renewals and logins are denied until it is resumed. Borrowed seats work while offline, and keep counting. Suspending a suspended customer changes only the contact. If a later event has overtaken `event_time`, nothing changes, and the response has `event_ignored`. A shop must have sold all of the customer's contracts.
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "404": [customer_not_found]
        "409": [customer_removed]
        "413": [body_too_large]
        "415": [unsupported_media_type]
        "422": [idempotency_mismatch, invalid]
        "500": [internal]
        "501": [unsupported]
        "503": [clock_skew, no_leader, not_initialised, not_ready, overloaded, shutting_down, superseded]
        "504": [outcome_unknown, timeout]
      parameters:
        - {$ref: "#/components/parameters/CustomerName"}
        - {$ref: "#/components/parameters/DryRun"}
        - {$ref: "#/components/parameters/IdempotencyKey"}
        - {$ref: "#/components/parameters/Timeout"}
      requestBody:
        required: false
        content:
          application/json:
            schema: {$ref: "#/components/schemas/CustomerSuspension"}
      responses:
        "200":
          description: The customer.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
            Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
            Licet-Warning: {$ref: "#/components/headers/Licet-Warning"}
            Idempotency-Key: {$ref: "#/components/headers/Idempotency-Key"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Customer"}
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
  /v1/customers/{customer}/resume:
    post:
      operationId: resumeCustomer
      tags: [customers]
      summary: Resumes a suspended customer (rule M8).
      description: An active customer stays active. If a later event has overtaken `event_time`, nothing changes, and the response has `event_ignored`. A shop must have sold all of the customer's contracts, and can't end an operator's suspension.
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "404": [customer_not_found]
        "409": [customer_removed]
        "413": [body_too_large]
        "415": [unsupported_media_type]
        "422": [idempotency_mismatch, invalid]
        "500": [internal]
        "501": [unsupported]
        "503": [clock_skew, no_leader, not_initialised, not_ready, overloaded, shutting_down, superseded]
        "504": [outcome_unknown, timeout]
      parameters:
        - {$ref: "#/components/parameters/CustomerName"}
        - {$ref: "#/components/parameters/DryRun"}
        - {$ref: "#/components/parameters/IdempotencyKey"}
        - {$ref: "#/components/parameters/Timeout"}
      requestBody:
        required: false
        content:
          application/json:
            schema: {$ref: "#/components/schemas/CustomerResumption"}
      responses:
        "200":
          description: The customer.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
            Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
            Licet-Warning: {$ref: "#/components/headers/Licet-Warning"}
            Idempotency-Key: {$ref: "#/components/headers/Idempotency-Key"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Customer"}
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
  /v1/customers/{customer}/export:
    get:
      operationId: exportCustomer
      tags: [customers]
      summary: Exports a hosted customer's data (rule M9).
      description: The export contains no secrets, and is recorded in the audit trail. A customer's administrator can export only their own customer.
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "404": [customer_not_found]
        "500": [internal]
        "503": [no_leader, not_initialised, not_ready, overloaded, shutting_down]
        "504": [index_timeout, timeout]
      parameters:
        - {$ref: "#/components/parameters/CustomerName"}
        - {$ref: "#/components/parameters/Consistency"}
        - {$ref: "#/components/parameters/MinIndex"}
        - {$ref: "#/components/parameters/Timeout"}
      responses:
        "200":
          description: The customer's data.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Age-Ms: {$ref: "#/components/headers/Licet-Age-Ms"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/CustomerExport"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
  /v1/customers/{customer}:
    get:
      operationId: getCustomer
      tags: [customers]
      summary: Returns a hosted customer, and whether they can work now (rule M15).
      description: A customer's administrator can read only their own customer.
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "404": [customer_not_found]
        "500": [internal]
        "503": [no_leader, not_initialised, not_ready, overloaded, shutting_down]
        "504": [index_timeout, timeout]
      parameters:
        - {$ref: "#/components/parameters/CustomerName"}
        - {$ref: "#/components/parameters/Consistency"}
        - {$ref: "#/components/parameters/MinIndex"}
        - {$ref: "#/components/parameters/Timeout"}
      responses:
        "200":
          description: The customer.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Age-Ms: {$ref: "#/components/headers/Licet-Age-Ms"}
            ETag: {$ref: "#/components/headers/ETag"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Customer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
    patch:
      operationId: updateCustomer
      tags: [customers]
      summary: Changes a hosted customer's name or settings (rule M1).
      description: The customer's id stays the same, and its tokens, connections and contracts keep working.
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "404": [customer_not_found]
        "409": [customer_name_taken]
        "412": [changed_meanwhile]
        "413": [body_too_large]
        "415": [unsupported_media_type]
        "422": [idempotency_mismatch, invalid]
        "500": [internal]
        "503": [clock_skew, no_leader, not_initialised, not_ready, overloaded, shutting_down, superseded]
        "504": [outcome_unknown, timeout]
      parameters:
        - {$ref: "#/components/parameters/CustomerName"}
        - {$ref: "#/components/parameters/IfMatch"}
        - {$ref: "#/components/parameters/DryRun"}
        - {$ref: "#/components/parameters/IdempotencyKey"}
        - {$ref: "#/components/parameters/Timeout"}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/CustomerUpdate"}
      responses:
        "200":
          description: The customer.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
            Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
            Licet-Warning: {$ref: "#/components/headers/Licet-Warning"}
            Idempotency-Key: {$ref: "#/components/headers/Idempotency-Key"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Customer"}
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
      operationId: removeCustomer
      tags: [customers]
      summary: Removes a hosted customer (rule M9).
      description: This revokes the customer's tokens, deletes its pools, instances, groups, license requests and notifications, and stops all further notifications. The response says what remains. You can repeat the request at any time. A repeat completes an interrupted removal, and deletes the pools that borrowed seats had kept.
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "404": [customer_not_found]
        "422": [idempotency_mismatch, invalid]
        "500": [internal]
        "503": [clock_skew, no_leader, not_initialised, not_ready, overloaded, shutting_down, superseded]
        "504": [outcome_unknown, timeout]
      parameters:
        - {$ref: "#/components/parameters/CustomerName"}
        - {$ref: "#/components/parameters/DryRun"}
        - {$ref: "#/components/parameters/IdempotencyKey"}
        - {$ref: "#/components/parameters/Timeout"}
      responses:
        "200":
          description: What was removed and what remains.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
            Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
            Licet-Warning: {$ref: "#/components/headers/Licet-Warning"}
            Idempotency-Key: {$ref: "#/components/headers/Idempotency-Key"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/CustomerRemoval"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "422": {$ref: "#/components/responses/Unprocessable"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
  /scim/v2/instances/{serial}/{area}/ServiceProviderConfig:
    get:
      operationId: getScimConfig
      tags: [directories]
      summary: Returns the SCIM 2.0 features that licet supports (RFC 7643, section 5).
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
      summary: Lists the resource types that you can provision (RFC 7643, section 6).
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
          description: The only resource type, `User`.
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
      summary: Returns a resource type by name (RFC 7644, section 4).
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
          description: The name of the resource type. The only one is `User`.
          schema: {type: string, minLength: 1, maxLength: 200}
        - {$ref: "#/components/parameters/Consistency"}
        - {$ref: "#/components/parameters/MinIndex"}
        - {$ref: "#/components/parameters/Timeout"}
      responses:
        "200":
          description: The `User` resource type.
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
      summary: Lists the schemas of the attributes that licet stores (RFC 7643, section 7).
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
          description: The user schema and licet's login extension.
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
          description: "The URN of the schema: `urn:ietf:params:scim:schemas:core:2.0:User` or `urn:licet:scim:Login`."
          schema: {type: string, minLength: 1, maxLength: 200}
        - {$ref: "#/components/parameters/Consistency"}
        - {$ref: "#/components/parameters/MinIndex"}
        - {$ref: "#/components/parameters/Timeout"}
      responses:
        "200":
          description: The schema.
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
      summary: Returns an empty list, because licet doesn't provision groups over SCIM.
      description: This route exists because identity providers request groups even if they don't provision any.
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
      summary: Lists or searches the named users in an area (RFC 7644, section 3.4.2).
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
      summary: Creates a named user.
      description: If no license is free, the user waits for one. A user in another area is moved (rule A10). If a user has the same `externalId` under another name, that user is renamed instead. A blocked user with the same name but a different `externalId` is replaced (rules A1, A3).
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
          description: The user that a dry run would create.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
            Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
            Licet-Warning: {$ref: "#/components/headers/Licet-Warning"}
            Idempotency-Key: {$ref: "#/components/headers/RequestKey"}
          content:
            application/scim+json:
              schema: {$ref: "#/components/schemas/ScimUser"}
        "201":
          description: The new user.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
            Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
            Licet-Warning: {$ref: "#/components/headers/Licet-Warning"}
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
      summary: Returns a named user.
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
      summary: Replaces the attributes of a named user, which can block, unblock or rename them.
      description: "A different `userName` renames the user, whose id stays the same. If you activate a user while no license is free, the user waits for one, and the response has `active: true` (rules A10, A11)."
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
            Licet-Warning: {$ref: "#/components/headers/Licet-Warning"}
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
      summary: Changes individual attributes of a named user (RFC 7644, section 3.5.2).
      description: This works like `replaceScimUser`, but changes only the attributes that you name.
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
            Licet-Warning: {$ref: "#/components/headers/Licet-Warning"}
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
      summary: Deletes a named user permanently (rule A4).
      description: Repeating the request returns 404.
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
          description: The user was deleted.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
            Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
            Licet-Warning: {$ref: "#/components/headers/Licet-Warning"}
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
      summary: Lists the groups of the cluster or of one customer, sorted by name and without their members.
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
      description: Existing leases continue. Queued tickets that can no longer be served are dropped.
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
        - name: Licet-Synced
          in: header
          description: Set to `true` if the members come from a directory. They are then not part of the configuration (rule G1).
          schema: {type: boolean, default: false}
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
          description: The changes to the group.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
            Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
            Licet-Warning: {$ref: "#/components/headers/Licet-Warning"}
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
          description: The changes to the group.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
            Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
            Licet-Warning: {$ref: "#/components/headers/Licet-Warning"}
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
      summary: Deletes a group that no pool refers to.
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
          description: The changes to the group.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
            Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
            Licet-Warning: {$ref: "#/components/headers/Licet-Warning"}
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
      summary: Lists instances, sorted by serial number.
      description: The list doesn't include license keys.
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
      summary: Creates an instance, with an allocation of a contract's named users.
      description: The response contains the serial number and the signed license key (rules I1, I4).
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
          description: The instance that a dry run would create, without `key`.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
            Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
            Licet-Warning: {$ref: "#/components/headers/Licet-Warning"}
            Idempotency-Key: {$ref: "#/components/headers/Idempotency-Key"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Instance"}
        "201":
          description: The new instance.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
            Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
            Licet-Warning: {$ref: "#/components/headers/Licet-Warning"}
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
      summary: Changes the allocation, site or note of an instance.
      description: Areas that you omit keep their allocation. You can always reduce an allocation. The response contains a new license key, and the old key can no longer be activated (rules I1, I2, I4).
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
            Licet-Warning: {$ref: "#/components/headers/Licet-Warning"}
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
      summary: Removes an instance.
      description: The instance stops working, its license key becomes invalid, and its allocation is freed at once. Its serial number is never reused (rule I3).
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
          description: The instance as it was before its removal.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
            Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
            Licet-Warning: {$ref: "#/components/headers/Licet-Warning"}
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
      summary: Returns the current license key of an instance (rule I4).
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
    post:
      operationId: replaceInstanceKey
      tags: [instances]
      summary: Replaces the license key of an instance (rule I14).
      description: All earlier keys stop working, and can't fetch the new one. The instance keeps its users and tokens.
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
          description: The instance, with its new key.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
            Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
            Licet-Warning: {$ref: "#/components/headers/Licet-Warning"}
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
  /v1/keys:
    get:
      operationId: getKeys
      tags: [keys]
      summary: Returns the public keys of the vendors and of the cluster.
      description: Use the cluster's signing keys to verify license keys offline.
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
      summary: Lists the active and revoked keys of vendors, highest rank first.
      description: The cluster accepts contracts that are signed by an active key. A key can revoke itself and the lower-ranked keys of the same vendor. A caller with the `vendor` role sees only its own keys.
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
      summary: Applies a key rotation record, which adds, revokes or replaces a vendor key.
      description: The record must be signed by an active vendor key. To revoke a key, it must be signed by that key or by a higher-ranked one (rule C2). Applying the same record again changes nothing. A revoked key can never be restored. Active contracts that it signed stay valid, and show `vendor_key_revoked`.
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
          description: The keys that the record names, in their new state.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
            Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
            Licet-Warning: {$ref: "#/components/headers/Licet-Warning"}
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
      description: The routes under `/v1/me` act for one person. They accept any OpenID Connect token, even one without a role. They also accept a client token that is limited to one user, and then cover only that token's pools.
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
          description: Your leases and tickets.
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
      description: The node doesn't know your host, so it leaves out a pool that only your host's name gives you access to.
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
      summary: Checks in one of your own leases without its handle.
      description: This doesn't work for a borrowed seat, which you return with its token.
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
          description: The lease has ended.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
            Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
            Licet-Warning: {$ref: "#/components/headers/Licet-Warning"}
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
      summary: Lists leases, sorted by id.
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
          description: The lease's secret handle. It is required if you use a client token that isn't limited to one user.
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
      summary: Revokes a lease, without needing its handle (rule K6).
      description: In a resource pool, the resources stay in use until the holder checks them in or the lease expires, because the job may still be running (rule V8).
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
          description: Frees shared resources at once, even though their job may still be running or the lease's home node is isolated. It has no effect on a vendor's seats (rule S4).
          schema: {type: boolean, default: false}
        - {$ref: "#/components/parameters/DryRun"}
        - {$ref: "#/components/parameters/IdempotencyKey"}
        - {$ref: "#/components/parameters/Timeout"}
      responses:
        "200":
          description: The lease has ended.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
            Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
            Licet-Warning: {$ref: "#/components/headers/Licet-Warning"}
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
      summary: Renews a lease, so that it doesn't expire (rule K2).
      description: You can't renew a lease that has ended. Renewing with a shorter TTL never moves the expiry earlier. If the cluster gives no decision and the home node extends the lease on its own, the response contains `cut_off`, and its index and term are 0 (rule S2). If `lease_ended` has the fact `cause` with the value `forgotten`, a restore or a recovery has lost the lease, and you should check out again (rule K14). With the value `resumed`, a later program has taken the lease over (rule S7).
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden, not_holder]
        "404": [lease_not_found]
        "409": [borrow_not_renewable, customer_suspended, ttl_out_of_bounds]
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
        - {$ref: "#/components/parameters/Lapsed"}
        - {$ref: "#/components/parameters/MayWait"}
        - {$ref: "#/components/parameters/Timeout"}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/Renewal"}
      responses:
        "200":
          description: The renewed lease, with its new expiry.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
            Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
            Licet-Warning: {$ref: "#/components/headers/Licet-Warning"}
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
      summary: Checks in a lease, which releases its seats (rule K3).
      description: The request also succeeds if the lease has already ended, and the response then has `already` set. Checking in a revoked lease frees the shared resources that were still held for it (rule V8).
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
          description: The lease has ended.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
            Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
            Licet-Warning: {$ref: "#/components/headers/Licet-Warning"}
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
      summary: Returns a borrowed seat early, using its token (rule K4).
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
          description: The lease has ended.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
            Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
            Licet-Warning: {$ref: "#/components/headers/Licet-Warning"}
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
  /v1/borrows/confirm:
    post:
      operationId: confirmBorrow
      tags: [leases]
      summary: Reports the state of a borrowed seat, and counts the seat again if a restore has lost it (rule K15).
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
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
            schema: {$ref: "#/components/schemas/BorrowConfirmation"}
      responses:
        "200":
          description: The state of the borrowed seat.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
            Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
            Licet-Warning: {$ref: "#/components/headers/Licet-Warning"}
            Idempotency-Key: {$ref: "#/components/headers/Idempotency-Key"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/BorrowStatus"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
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
      summary: Checks whether the node's process is running.
      description: This liveness check tests nothing else. Use it to decide whether to restart the process.
      security: []
      x-problems:
        "400": [bad_request]
        "500": [internal]
      responses:
        "200":
          description: The process is running.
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
      summary: Checks whether the node is ready to serve requests.
      description: Use this readiness check to decide whether to send requests to the node, and whether the next node may be stopped. A node that is meant to vote is ready only once it is a voter, although it serves requests earlier.
      security: []
      x-problems:
        "400": [bad_request]
        "500": [internal]
        "503": [clock_skew, no_leader, not_initialised, not_ready, overloaded, shutting_down]
      responses:
        "200":
          description: The node is ready.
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
      summary: Returns the OpenAPI document of this API.
      security: []
      x-problems:
        "400": [bad_request]
        "500": [internal]
      responses:
        "200":
          description: The OpenAPI document.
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
      summary: Returns the OpenID Connect identity provider that `licet login` signs in with.
      security: []
      x-problems:
        "400": [bad_request]
        "500": [internal]
      responses:
        "200":
          description: The identity provider, or an empty object if none is configured.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/LoginProvider"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "500": {$ref: "#/components/responses/Internal"}
  /v1/login/token:
    post:
      operationId: completeLogin
      tags: [node]
      summary: Exchanges the identity provider's tokens for a bearer token with the same role as in the console.
      description: If the ID token lacks the user's groups or name, the node gets them from the provider's UserInfo endpoint, and returns a token that every node accepts until the ID token expires. Otherwise it returns the ID token. If that endpoint is busy, the request fails with `not_ready`.
      security: []
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "413": [body_too_large]
        "415": [unsupported_media_type]
        "500": [internal]
        "503": [not_ready]
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/ProviderTokens"}
      responses:
        "200":
          description: The bearer token.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/CompletedLogin"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "415": {$ref: "#/components/responses/MediaType"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
  /v1/login/relay:
    post:
      operationId: relayLogin
      tags: [node]
      summary: Adds the client's secret to a request of `licet login`, and sends it to the identity provider.
      description: The node relays only the device flow, authorization codes for `http://127.0.0.1:PORT/callback`, refreshes and revocations, and only if `GET /v1/login` returns `relays`. Other requests get the OAuth error `invalid_request`.
      security: []
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "413": [body_too_large]
        "415": [unsupported_media_type]
        "500": [internal]
        "503": [not_ready]
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/ProviderRequest"}
      responses:
        "200":
          description: The provider's response, which may be an error.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/ProviderResponse"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "415": {$ref: "#/components/responses/MediaType"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
  /metrics:
    get:
      operationId: getMetrics
      tags: [node]
      summary: Returns this node's metrics for Prometheus.
      description: The response is in the Prometheus text format, version 0.0.4, and docs/reference/metrics.md lists the metrics. The node responds from its local data. You need the `operator` or `auditor` role, or the token in `auth.metrics_token_file`, which gives access to this route only.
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
      summary: Returns a pprof profile of this node's process.
      description: Profiling must be enabled with `http.profiling` in the node's configuration. A node profiles only itself, and records one profile at a time. A CPU profile counts towards the limit on waiting requests, and ends early if the request is about to time out or the node is shutting down.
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
          description: The kind of profile. `profile` records CPU time, and the others are snapshots.
          schema:
            type: string
            enum: [profile, allocs, goroutine, heap]
        - name: seconds
          in: query
          description: How long to record a CPU profile, in seconds. Not allowed for the other kinds.
          schema: {type: integer, format: uint32, minimum: 1, maximum: 60, default: 30}
        - {$ref: "#/components/parameters/Timeout"}
      responses:
        "200":
          description: The profile in pprof format, compressed with gzip.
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
      description: The node responds at once from its local data, even during a network partition.
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "500": [internal]
        "503": [not_ready]
      responses:
        "200":
          description: The node's status.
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
      summary: Returns a contract's contact address, which is notified when a limit is reached (rule A6).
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
          description: The contact address.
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
      summary: Overrides a contract's contact address (rule A6).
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
          description: The contact address.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
            Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
            Licet-Warning: {$ref: "#/components/headers/Licet-Warning"}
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
      summary: Resets the contact address to the one in the signed contract (rule A6).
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
          description: The contact address.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
            Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
            Licet-Warning: {$ref: "#/components/headers/Licet-Warning"}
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
      summary: Lists notifications, oldest first.
      description: When a limit denies users, licet creates one notification for the whole shortage, not one for each denial (rule A6). The newest 10,000 notifications are kept.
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
          description: A page of notifications.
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
      summary: Sends a test notification to an e-mail address or a webhook.
      description: The test is sent at once, and is not retried. To see whether it arrived, call `listDeliveries` with its id.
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
          description: The notification.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
            Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
            Licet-Warning: {$ref: "#/components/headers/Licet-Warning"}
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
      summary: Lists the deliveries of notifications to their recipients, oldest first.
      description: A delivery is kept for as long as its notification. If licet has stopped retrying a delivery, its state is `dead`.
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
      summary: Retries a delivery now, even if licet had stopped retrying it.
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
            Licet-Warning: {$ref: "#/components/headers/Licet-Warning"}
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
      summary: Lists the webhooks that receive notifications.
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
      summary: Creates or replaces a webhook.
      description: The webhook receives notifications in the Standard Webhooks format, signed with the cluster's signing key (see `getKeys`). For details, see docs/reference/events.md.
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
            Licet-Warning: {$ref: "#/components/headers/Licet-Warning"}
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
            Licet-Warning: {$ref: "#/components/headers/Licet-Warning"}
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
      summary: Reports the current state of another license server that licet monitors.
      description: licet keeps a monitored pool named `SERVER.FEATURE` for each feature, and creates it if necessary. Pools whose feature is missing from the observation become stale, so send no features if the server is down (rules O1 to O10). `licet observe` builds this request from the output of lmstat or rlmstat, and from the server's debug log.
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "409": [log_cursor_moved, too_many_watched]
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
          description: The observation was recorded.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
            Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
            Licet-Warning: {$ref: "#/components/headers/Licet-Warning"}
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
  /v1/observations/{name}/cursor:
    get:
      operationId: getLogCursor
      tags: [observations]
      summary: Returns how far the log of a monitored server has been read (rule O8).
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "500": [internal]
        "503": [no_leader, not_initialised, not_ready, overloaded, shutting_down]
        "504": [index_timeout, timeout]
      parameters:
        - {$ref: "#/components/parameters/ServerName"}
        - {$ref: "#/components/parameters/Consistency"}
        - {$ref: "#/components/parameters/MinIndex"}
        - {$ref: "#/components/parameters/Timeout"}
      responses:
        "200":
          description: The cursor.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Age-Ms: {$ref: "#/components/headers/Licet-Age-Ms"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/LogCursor"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
  /v1/search:
    get:
      operationId: find
      tags: [people]
      summary: Searches for customers, contracts, people, machines, groups, pools, products and shared resources by name.
      description: The results include only what your role may read. The search finds people through their seats, their requests in the last 31 days, their named-user records, and the lists in groups and pools. A person without a role finds only themselves and the pools and products that they may use. It finds a hosted customer also by an e-mail address, an order's reference or a host. With more than 1,000 hosted customers, it finds only the beginnings of names (rule M15).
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
          description: The words to search for. A name must contain all of them, ignoring case and accents.
          schema: {$ref: "#/components/schemas/Line"}
          example: ann
        - {$ref: "#/components/parameters/Consistency"}
        - {$ref: "#/components/parameters/MinIndex"}
        - {$ref: "#/components/parameters/Timeout"}
      responses:
        "200":
          description: The search results.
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
    post:
      operationId: findPrivately
      tags: [people]
      summary: Searches for a text that must not get into a URL, such as a license key (rule M15).
      description: A key finds its customer, even if it was revoked, provided that you may list that customer's tokens.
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
        - {$ref: "#/components/parameters/Consistency"}
        - {$ref: "#/components/parameters/MinIndex"}
        - {$ref: "#/components/parameters/Timeout"}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/SearchText"}
      responses:
        "200":
          description: The search results.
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
        "413": {$ref: "#/components/responses/TooLarge"}
        "415": {$ref: "#/components/responses/MediaType"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
  /v1/denials:
    get:
      operationId: listDenials
      tags: [people]
      summary: Lists who was denied a seat in the last 24 hours, newest first (rule K16).
      description: The list has one entry for each person, product and pool within your scope. If the setting `pseudonym_days` is 0, only callers who may read the audit trail get the fields that could identify other people.
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "500": [internal]
        "503": [no_leader, not_initialised, not_ready, overloaded, shutting_down]
        "504": [index_timeout, timeout]
      parameters:
        - name: pool
          in: query
          description: Lists only the denials in this pool.
          schema: {$ref: "#/components/schemas/Name"}
        - name: user
          in: query
          description: Lists only the denials of this login or e-mail address.
          schema: {$ref: "#/components/schemas/Line"}
        - name: unserved
          in: query
          description: Lists only the entries that `people_unserved` counts.
          schema: {type: boolean}
        - name: limit
          in: query
          description: The maximum number of entries. The cluster keeps at most 10,000.
          schema: {type: integer, minimum: 1, maximum: 10000, default: 100}
        - {$ref: "#/components/parameters/Consistency"}
        - {$ref: "#/components/parameters/MinIndex"}
        - {$ref: "#/components/parameters/Timeout"}
      responses:
        "200":
          description: The newest denials.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Age-Ms: {$ref: "#/components/headers/Licet-Age-Ms"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/DenialList"}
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
      summary: Returns a person's seats, queued requests and recent events, and whether they would get a seat now.
      description: Anybody can look up themselves. If you may list leases, you can look up anybody within your scope. Events go back 31 days. Unless you may read the audit trail, other people's events go back no further than the `pseudonym_days` setting.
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
          description: A login name or an e-mail address.
          schema: {$ref: "#/components/schemas/Line"}
          example: ann@acme.example
        - name: product
          in: query
          description: Also checks whether the person would get a seat of this product.
          schema: {$ref: "#/components/schemas/Name"}
        - {$ref: "#/components/parameters/BeforeRow"}
        - {$ref: "#/components/parameters/OfCustomer"}
        - {$ref: "#/components/parameters/Consistency"}
        - {$ref: "#/components/parameters/MinIndex"}
        - {$ref: "#/components/parameters/Timeout"}
      responses:
        "200":
          description: The person's summary. For an unknown person, the lists are empty.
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
  /v1/people/block:
    post:
      operationId: blockPerson
      tags: [people]
      summary: Blocks a person in all pools and instances, or in those of one customer (rule R7).
      description: This ends the person's leases, tickets and reservations, blocks them as a named user, and revokes their personal tokens. Borrowed seats keep working. You can block a name that licet doesn't know yet, or that is blocked already. With `starts`, all this happens at that time, and nothing that licet grants until then lasts longer (rule R8). Repeat the request to move the time, or lift the block to cancel it.
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "409": [block_exists, block_limit_reached, block_of_self, last_operator_token, login_ambiguous, person_ambiguous]
        "413": [body_too_large]
        "415": [unsupported_media_type]
        "422": [idempotency_mismatch, invalid]
        "500": [internal]
        "501": [unsupported]
        "503": [clock_skew, no_leader, not_initialised, not_ready, overloaded, shutting_down, superseded]
        "504": [outcome_unknown, timeout]
      parameters:
        - {$ref: "#/components/parameters/OfCustomer"}
        - name: starts
          in: query
          description: When the person's access ends. Without it, the block starts at once.
          schema: {$ref: "#/components/schemas/Time"}
        - name: exact
          in: query
          description: "Blocks the name although licet knows another that may be the same person's: a similar login or address, if no login domain is set, or a former name that still has a seat. That other name keeps working."
          schema: {type: boolean}
        - {$ref: "#/components/parameters/Everywhere"}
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
          description: What the block has changed.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
            Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
            Licet-Warning: {$ref: "#/components/headers/Licet-Warning"}
            Idempotency-Key: {$ref: "#/components/headers/Idempotency-Key"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/BlockChange"}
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
  /v1/people/unblock:
    post:
      operationId: unblockPerson
      tags: [people]
      summary: Lifts or cancels a person's block, but doesn't give back their tokens, reservations or named-user licenses.
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "404": [block_not_found]
        "413": [body_too_large]
        "415": [unsupported_media_type]
        "422": [idempotency_mismatch, invalid]
        "500": [internal]
        "501": [unsupported]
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
          description: The block was lifted.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
            Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
            Licet-Warning: {$ref: "#/components/headers/Licet-Warning"}
            Idempotency-Key: {$ref: "#/components/headers/Idempotency-Key"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/BlockChange"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "415": {$ref: "#/components/responses/MediaType"}
        "422": {$ref: "#/components/responses/Unprocessable"}
        "500": {$ref: "#/components/responses/Internal"}
        "501": {$ref: "#/components/responses/Unsupported"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
  /v1/people/rename:
    post:
      operationId: renamePerson
      tags: [people]
      summary: Gives a person a new name in access rules, groups, tokens, instances and blocks (rule R9).
      description: Blocks and exclusions also keep the old name. Without `customer`, no hosted customer's objects change. A repeated request changes nothing.
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden, person_blocked]
        "409": [block_limit_reached, block_of_self, customer_limit_reached, group_limit_reached, last_operator_token, person_exists, person_has_role, rename_needs_operator]
        "413": [body_too_large]
        "415": [unsupported_media_type]
        "422": [idempotency_mismatch, invalid]
        "500": [internal]
        "501": [unsupported]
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
            schema: {$ref: "#/components/schemas/PersonRename"}
      responses:
        "200":
          description: What has the new name.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
            Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
            Licet-Warning: {$ref: "#/components/headers/Licet-Warning"}
            Idempotency-Key: {$ref: "#/components/headers/Idempotency-Key"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/PersonRenamed"}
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
  /v1/people/blocked:
    get:
      operationId: listBlocks
      tags: [people]
      summary: Lists the people who are blocked or will be, in no particular order.
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "500": [internal]
        "503": [no_leader, not_initialised, not_ready, overloaded, shutting_down]
        "504": [index_timeout, timeout]
      parameters:
        - name: after
          in: query
          description: Starts the page after this position. Use `next` from the previous page.
          schema: {$ref: "#/components/schemas/Line"}
        - {$ref: "#/components/parameters/Limit"}
        - {$ref: "#/components/parameters/OfCustomer"}
        - {$ref: "#/components/parameters/Consistency"}
        - {$ref: "#/components/parameters/MinIndex"}
        - {$ref: "#/components/parameters/Timeout"}
      responses:
        "200":
          description: A page of blocks.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Age-Ms: {$ref: "#/components/headers/Licet-Age-Ms"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/BlockList"}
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
      summary: Lists pools, sorted by name.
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
        - {$ref: "#/components/parameters/CustomerFilter"}
        - {$ref: "#/components/parameters/WithProduct"}
        - {$ref: "#/components/parameters/Search"}
        - {$ref: "#/components/parameters/OnlyFull"}
        - {$ref: "#/components/parameters/Attention"}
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
      summary: Creates a pool.
      description: Omitted fields get their default values. A new pool is inactive until you activate it (rules P1 to P7). To create a resource pool for shared resources such as test rigs, set `contract` to `own:NAME`, where NAME is the pool's name. A resource pool has one product and is active at once, unless you pass `inactive` (rule V4).
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "404": [contract_not_found, group_not_found]
        "409": [contract_ambiguous, contract_ended, contract_exhausted, customer_differs, customer_limit_reached, pool_exists, pool_fixed, pool_name_taken, product_not_granted, seat_name_in_use, share_exceeded, terms_exceeded]
        "413": [body_too_large]
        "415": [unsupported_media_type]
        "422": [idempotency_mismatch, invalid]
        "500": [internal]
        "501": [unsupported]
        "503": [clock_skew, no_leader, not_initialised, not_ready, overloaded, shutting_down, superseded]
        "504": [outcome_unknown, timeout]
      parameters:
        - name: inactive
          in: query
          description: Creates a resource pool inactive, like any other pool.
          schema: {type: boolean, default: false}
        - {$ref: "#/components/parameters/DryRun"}
        - {$ref: "#/components/parameters/IdempotencyKey"}
        - {$ref: "#/components/parameters/Timeout"}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/PoolRequest"}
      responses:
        "200":
          description: The pool that a dry run would create.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
            Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
            Licet-Warning: {$ref: "#/components/headers/Licet-Warning"}
            Idempotency-Key: {$ref: "#/components/headers/Idempotency-Key"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/PoolChange"}
        "201":
          description: The new pool. It is inactive unless it is a resource pool (rule P6).
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
            Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
            Licet-Warning: {$ref: "#/components/headers/Licet-Warning"}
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
        "501": {$ref: "#/components/responses/Unsupported"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
  /v1/pools/{pool}/limits:
    get:
      operationId: getLimitUse
      tags: [pools]
      summary: Returns how much of each of a pool's limits is in use (rule W3).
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
          description: The use of the pool's limits.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Age-Ms: {$ref: "#/components/headers/Licet-Age-Ms"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/PoolLimitUse"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
  /v1/pools/{pool}/history:
    get:
      operationId: getPoolHistory
      tags: [pools]
      summary: Lists the changes to a pool, the newest first (rule P14).
      description: A request searches only a part of the audit trail, so a page may be short or empty although it has `previous`. Hosted customers can't read a pool's history.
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
        - {$ref: "#/components/parameters/BeforeRow"}
        - {$ref: "#/components/parameters/Limit"}
        - {$ref: "#/components/parameters/Consistency"}
        - {$ref: "#/components/parameters/MinIndex"}
        - {$ref: "#/components/parameters/Timeout"}
      responses:
        "200":
          description: A page of changes.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Age-Ms: {$ref: "#/components/headers/Licet-Age-Ms"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/PoolHistory"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
  /v1/pools/{pool}/undo:
    get:
      operationId: getPoolUndo
      tags: [pools]
      summary: Returns the definitions that would undo a change to a pool (rule P14).
      description: The request changes nothing. To undo the change, send `pools` to `POST /v1/pool-changes`.
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "404": [pool_not_found]
        "409": [not_undoable]
        "500": [internal]
        "503": [no_leader, not_initialised, not_ready, overloaded, shutting_down]
        "504": [index_timeout, timeout]
      parameters:
        - {$ref: "#/components/parameters/PoolName"}
        - name: entry
          in: query
          description: The change's `seq` in the pool's history. By default, the latest change, and never an earlier one.
          schema: {type: integer, format: uint64, minimum: 1, maximum: 9007199254740991}
        - {$ref: "#/components/parameters/Consistency"}
        - {$ref: "#/components/parameters/MinIndex"}
        - {$ref: "#/components/parameters/Timeout"}
      responses:
        "200":
          description: The definitions.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Age-Ms: {$ref: "#/components/headers/Licet-Age-Ms"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/PoolUndo"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/Conflict"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
  /v1/pools/{pool}:
    get:
      operationId: getPool
      tags: [pools]
      summary: Returns a pool and its current usage.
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
      summary: Replaces the definition of a pool.
      description: Omitted fields are reset to their default values, except `seats`, `fixed`, `guests` and `trust_caller_groups`. The pool stays active or inactive, and existing leases continue. Queued tickets that the pool could never serve are dropped. A dry run also lists the users who have seats now but could not check them out again (rules P1 to P7). With `If-Match`, the request is rejected if the pool has changed since you read it (rule E4).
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
            schema: {$ref: "#/components/schemas/PoolRequest"}
      responses:
        "200":
          description: The pool and the effects of the change.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
            Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
            Licet-Warning: {$ref: "#/components/headers/Licet-Warning"}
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
      description: If the pool has seats in use or queued tickets, you must set `force`, which ends those leases and tickets.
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
          description: The deleted pool, and the leases and tickets that were ended.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
            Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
            Licet-Warning: {$ref: "#/components/headers/Licet-Warning"}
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
      summary: Activates a pool, so that it starts granting seats (rule P6).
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
            Licet-Warning: {$ref: "#/components/headers/Licet-Warning"}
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
      summary: Deactivates a pool, so that it stops granting and offering seats (rule P6).
      description: Existing leases continue until they are checked in or expire. Open offers are withdrawn, and their tickets keep their positions in the queue.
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
            Licet-Warning: {$ref: "#/components/headers/Licet-Warning"}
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
  /v1/pools/{pool}/maintenance:
    post:
      operationId: planMaintenance
      tags: [pools]
      summary: Plans a time in which a pool, or some of its shared resources, are out of service (rule V14).
      description: Existing leases continue, and requests that may queue wait until the window ends.
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "404": [pool_not_found, seat_not_found]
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
        - {$ref: "#/components/parameters/Timeout"}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/MaintenancePlan"}
      responses:
        "200":
          description: The pool. Its new window has the highest `id`.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
            Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
            Licet-Warning: {$ref: "#/components/headers/Licet-Warning"}
            Idempotency-Key: {$ref: "#/components/headers/Idempotency-Key"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/PoolChange"}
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
  /v1/pools/{pool}/maintenance/{window}:
    delete:
      operationId: cancelMaintenance
      tags: [pools]
      summary: Cancels a maintenance window, or ends it early (rule V14).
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
        - name: window
          in: path
          required: true
          description: The window's `id`.
          schema: {type: integer, format: uint64, minimum: 1, maximum: 9007199254740991}
          example: 12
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
            Licet-Warning: {$ref: "#/components/headers/Licet-Warning"}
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
  /v1/pools/{pool}/faults:
    post:
      operationId: reportFault
      tags: [pools]
      summary: Takes a shared resource out of service for the job that is using it (rule V15).
      description: You need a client token with `reports_faults`, and one of its leases must hold the resource.
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [fault_not_allowed, forbidden]
        "404": [pool_not_found]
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
        - {$ref: "#/components/parameters/Timeout"}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/FaultReport"}
      responses:
        "200":
          description: The report.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
            Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
            Licet-Warning: {$ref: "#/components/headers/Licet-Warning"}
            Idempotency-Key: {$ref: "#/components/headers/Idempotency-Key"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/FaultReport"}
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
  /v1/pool-changes:
    post:
      operationId: applyPools
      tags: [pools]
      summary: Creates or replaces several pools in one step.
      description: Either all pools change or none does (rule P12). Their order doesn't matter, and one pool can take the seats that another gives up. New pools are active at once, and existing ones stay active or inactive. You need permission to change every pool. If a rule rejects a definition, the fact `definition` names its pool. The old and new definitions may have 512 KiB together; the error for a larger request has the fact `limit`.
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "404": [contract_not_found, group_not_found, pool_not_found]
        "409": [borrow_not_returnable, contract_ambiguous, contract_ended, contract_exhausted, contract_in_use, contract_not_started, customer_differs, customer_limit_reached, pool_exists, pool_fixed, pool_name_taken, product_not_granted, seat_name_in_use, share_exceeded, terms_exceeded, vendor_differs]
        "412": [pool_changed]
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
            schema: {$ref: "#/components/schemas/PoolBatch"}
      responses:
        "200":
          description: The pools and the effects of the changes.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
            Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
            Licet-Warning: {$ref: "#/components/headers/Licet-Warning"}
            Idempotency-Key: {$ref: "#/components/headers/Idempotency-Key"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/PoolBatchResult"}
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
        "501": {$ref: "#/components/responses/Unsupported"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
  /v1/seat-moves:
    post:
      operationId: moveSeats
      tags: [pools]
      summary: Moves seats of a product between pools of one contract.
      description: Either all moves succeed or none does (rule P10). Existing leases continue. If a pool has several products, licet sets caps so that the other products keep their number of seats. You need permission to change every pool involved.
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
          description: The updated pools, starting with the source pools.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
            Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
            Licet-Warning: {$ref: "#/components/headers/Licet-Warning"}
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
      summary: Returns a pool's peak usage and denials for each hour.
      description: You can request up to 1,000 hours. The response omits hours before the pool was created, and hours that are older than the `usage_hours` setting.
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
          description: The usage for each hour, oldest first.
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
      summary: Lists the open projects of a pool, sorted by name.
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
      summary: Converts an open project between a `mono` and a `team` token.
      description: In one atomic step, the project swaps its token for a token of the other product. It can convert to `mono` only if it has at most one connection (rule T5).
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
            Licet-Warning: {$ref: "#/components/headers/Licet-Warning"}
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
      summary: Cancels one of your own queued requests without its handle.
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
          description: The ticket has left the queue.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
            Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
            Licet-Warning: {$ref: "#/components/headers/Licet-Warning"}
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
      summary: Lists the tickets of a pool in queue order, including tickets that have an offer.
      description: Pages are split by ticket number, so that no ticket is missed while the queue moves. To get the order of the whole queue, sort the tickets of all pages by `position`, or use `in_order`.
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
        - name: front
          in: query
          description: Returns only the waiting tickets at the front of the queue, on one page, and ignores `after`.
          schema: {type: boolean, default: false}
        - name: in_order
          in: query
          description: Splits the pages by queue order, with the offers first, and also returns `waiting_users`. `after` is then the number of tickets to skip.
          schema: {type: boolean, default: false}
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
  /v1/tickets:
    get:
      operationId: listClusterTickets
      tags: [queue]
      summary: Lists the tickets of all pools, sorted by id.
      description: A ticket that waits in several pools appears once, with its best position.
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "500": [internal]
        "503": [no_leader, not_initialised, not_ready, overloaded, shutting_down]
        "504": [index_timeout, timeout]
      parameters:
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
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
  /v1/tickets/{ticket}/keep:
    post:
      operationId: keepTicket
      tags: [queue]
      summary: Keeps a ticket alive, so that it stays in the queue (rule Q3).
      description: A ticket is dropped unless you keep it alive within the pool's `ticket_ttl`. This request doesn't extend an offer.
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
            Licet-Warning: {$ref: "#/components/headers/Licet-Warning"}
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
      summary: Claims the seats that are offered to a ticket, which creates a lease (rule Q2).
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
          description: The lease that a dry run would create.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
            Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
            Licet-Warning: {$ref: "#/components/headers/Licet-Warning"}
            Idempotency-Key: {$ref: "#/components/headers/Idempotency-Key"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/CheckoutDone"}
        "201":
          description: The new lease. It has the same handle as the ticket.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
            Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
            Licet-Warning: {$ref: "#/components/headers/Licet-Warning"}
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
      summary: Cancels a queued request, or declines its offer (rule Q2).
      description: The request also succeeds if the ticket is already gone, and the response then has `already` set. A program that still waits with the ticket gets `ticket_gone` with the fact `cause` set to `cancelled`, and must not queue again (rule Q12).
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
          description: The ticket has left the queue.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
            Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
            Licet-Warning: {$ref: "#/components/headers/Licet-Warning"}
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
  /v1/tickets/{ticket}:
    get:
      operationId: getTicket
      tags: [queue]
      summary: Returns a ticket, or waits until it changes (rule Q3).
      description: With `wait`, the request is a long poll. The node responds as soon as seats are offered, when the number of tickets ahead has changed, or when the wait time is over. It checks that number every second at the front of the queue, and every ten seconds far back. By default, a node allows 1,000 waiting requests, of which 250 can come from one token or address. Further requests fail with `overloaded`, unless they have `Licet-May-Defer`. Polling doesn't keep the ticket alive, so you must also call `keepTicket`.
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
        - name: Licet-May-Defer
          in: header
          description: Set to `true` to let the node respond at once with `poll_after_ms`, instead of keeping the request open. The node does so if the ticket is far from an offer, or if too many requests are waiting.
          schema: {type: boolean, default: false}
        - name: Licet-Handle
          in: header
          description: The ticket's secret handle. A client token that isn't limited to one user needs it to see who the ticket belongs to.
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
    delete:
      operationId: revokeTicket
      tags: [queue]
      summary: Removes a request from the queue, without needing its handle (rule Q13).
      description: You must be allowed to revoke leases in every pool in which the ticket waits. Its program gets `ticket_gone` with the fact `cause` set to `cancelled`, and stops waiting.
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "404": [ticket_not_found]
        "410": [ticket_gone]
        "422": [idempotency_mismatch, invalid]
        "500": [internal]
        "503": [clock_skew, no_leader, not_initialised, not_ready, overloaded, shutting_down, superseded]
        "504": [outcome_unknown, timeout]
      parameters:
        - {$ref: "#/components/parameters/TicketID"}
        - name: reason
          in: query
          description: The reason for the audit trail.
          schema: {$ref: "#/components/schemas/Line"}
        - {$ref: "#/components/parameters/DryRun"}
        - {$ref: "#/components/parameters/IdempotencyKey"}
        - {$ref: "#/components/parameters/Timeout"}
      responses:
        "200":
          description: The ticket has left the queue.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
            Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
            Licet-Warning: {$ref: "#/components/headers/Licet-Warning"}
            Idempotency-Key: {$ref: "#/components/headers/Idempotency-Key"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/TicketLeft"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "410": {$ref: "#/components/responses/Gone"}
        "422": {$ref: "#/components/responses/Unprocessable"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
  /v1/tickets/{ticket}/front:
    post:
      operationId: moveToFront
      tags: [queue]
      summary: Moves a waiting ticket to the front of the queue (rule Q11).
      description: The ticket takes no seat that is in use or offered, and limits still apply to it. You must be allowed to manage every pool in which it waits. A ticket that already has an offer stays as it is.
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "404": [ticket_not_found]
        "410": [ticket_gone]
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
          description: The ticket.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
            Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
            Licet-Warning: {$ref: "#/components/headers/Licet-Warning"}
            Idempotency-Key: {$ref: "#/components/headers/Idempotency-Key"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Ticket"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "410": {$ref: "#/components/responses/Gone"}
        "422": {$ref: "#/components/responses/Unprocessable"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
  /v1/requests:
    get:
      operationId: listRequests
      tags: [requests]
      summary: Lists license requests, oldest first (rule A7).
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
      summary: Opens a license request, which asks the vendor for more licenses or to move licenses between areas.
      description: The request stays open until a contract revision lists it in `answers`, or until it is rejected or withdrawn (rule A7).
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
          description: The request that a dry run would create.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
            Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
            Licet-Warning: {$ref: "#/components/headers/Licet-Warning"}
            Idempotency-Key: {$ref: "#/components/headers/Idempotency-Key"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/LicenseRequest"}
        "201":
          description: The new request.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
            Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
            Licet-Warning: {$ref: "#/components/headers/Licet-Warning"}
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
            Licet-Warning: {$ref: "#/components/headers/Licet-Warning"}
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
  /v1/cluster/limits:
    get:
      operationId: getClusterLimits
      tags: [settings]
      summary: Returns how close the cluster is to each limit on what it stores.
      description: The node reads all pools and groups for this request.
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
          description: The limits.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Age-Ms: {$ref: "#/components/headers/Licet-Age-Ms"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/ClusterLimits"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
  /v1/settings:
    get:
      operationId: getSettings
      tags: [settings]
      summary: Returns the cluster-wide settings.
      description: The revision is only in the `ETag` header, so you can edit the body and send it back as a change.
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
      summary: Changes one or more cluster-wide settings.
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "409": [history_at_risk]
        "412": [changed_meanwhile]
        "413": [body_too_large]
        "415": [unsupported_media_type]
        "422": [idempotency_mismatch, invalid]
        "500": [internal]
        "503": [clock_skew, no_leader, not_initialised, not_ready, overloaded, shutting_down, superseded]
        "504": [outcome_unknown, timeout]
      parameters:
        - name: delete_history
          in: query
          description: Confirms a `retention_days` or `usage_hours` that deletes history at once. Otherwise the request fails with `history_at_risk`. A dry run needs no confirmation, and has a warning instead (rule R3).
          schema: {type: boolean, default: false}
        - name: from
          in: query
          description: The time from which `currency` and `departments` apply, in place of all their later values. The body must have no other setting. By default, a change applies from now, but the first departments also cover the past.
          schema: {$ref: "#/components/schemas/Time"}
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
            Licet-Warning: {$ref: "#/components/headers/Licet-Warning"}
            Idempotency-Key: {$ref: "#/components/headers/Idempotency-Key"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Settings"}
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
  /v1/prices:
    get:
      operationId: listPrices
      tags: [settings]
      summary: Lists the annual price per seat of each product, and the history of the prices and departments.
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
          description: The prices that have been set.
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
      summary: Sets the annual price per seat of a product, which reports use to calculate costs.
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
        "503": [clock_skew, no_leader, not_initialised, not_ready, overloaded, shutting_down, superseded]
        "504": [outcome_unknown, timeout]
      parameters:
        - name: product
          in: path
          required: true
          description: The product. If it costs units, name the product that grants the units instead.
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
            Licet-Warning: {$ref: "#/components/headers/Licet-Warning"}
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
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
  /v1/sites/{site}/dark:
    post:
      operationId: declareDark
      tags: [sites]
      summary: Marks a site as down, which frees the seats that are held for it.
      description: Use this after a site has lost power, and only if no programs are running there. If the site is merely isolated by a network partition, its nodes don't learn of the change, so seats could be in use twice. The freed seats appear in the vendor's signed usage report. The request is rejected if the node that receives it can still reach the site's node (rule S5).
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
          description: The name of the site, or the id of a node that has no site.
          schema: {$ref: "#/components/schemas/Name"}
          example: lyon
        - {$ref: "#/components/parameters/DryRun"}
        - {$ref: "#/components/parameters/IdempotencyKey"}
        - {$ref: "#/components/parameters/Timeout"}
      responses:
        "200":
          description: The leases and seats that were freed.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
            Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
            Licet-Warning: {$ref: "#/components/headers/Licet-Warning"}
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
      summary: Counts the seats that would be lost if a network partition isolated their holder's site (rule S6).
      description: The node reads all leases for this request. Borrowed and lingering seats need no renewals, so they are not counted.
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
          description: The seats in use, by how a partition would affect them.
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
      summary: Lists API tokens, sorted by id.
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
          description: Lists the revoked tokens instead.
          schema: {type: boolean, default: false}
        - name: attention
          in: query
          description: Leaves out the tokens of hosted customers, unless they hold a person's role or `licet doctor` would warn of their expiry.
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
      summary: Creates an API token.
      description: The cluster stores only a hash of the secret. If you repeat the request with the same `Idempotency-Key`, you get the same secret for as long as the cluster remembers the request. Never reuse that key for another token.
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
            schema: {$ref: "#/components/schemas/TokenCreation"}
      responses:
        "200":
          description: The token that a dry run would create, without `token`.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
            Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
            Licet-Warning: {$ref: "#/components/headers/Licet-Warning"}
            Idempotency-Key: {$ref: "#/components/headers/Idempotency-Key"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Token"}
        "201":
          description: The new token. This is the only response that contains its secret.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
            Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
            Licet-Warning: {$ref: "#/components/headers/Licet-Warning"}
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
        "501": {$ref: "#/components/responses/Unsupported"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
  /v1/tokens/bootstrap:
    post:
      operationId: bootstrapTokens
      tags: [tokens]
      summary: Creates the first operator token.
      description: Authenticate with the token from a node's configuration or with an operator certificate. The request is rejected if the cluster already has an operator token that never expires. From then on, the cluster always keeps at least one such token.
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
          description: The token that a dry run would create, without `token`.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
            Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
            Licet-Warning: {$ref: "#/components/headers/Licet-Warning"}
            Idempotency-Key: {$ref: "#/components/headers/Idempotency-Key"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Token"}
        "201":
          description: The new token. This is the only response that contains its secret.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
            Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
            Licet-Warning: {$ref: "#/components/headers/Licet-Warning"}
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
      summary: Returns the caller's identity, role and scope.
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
      description: The token fails at once for writes and up-to-date reads. It fails for everything else as soon as a node learns of the revocation, which takes at most one heartbeat if the node is connected to the leader. You can't revoke the last operator token that never expires.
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
            Licet-Warning: {$ref: "#/components/headers/Licet-Warning"}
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
      summary: Changes the pools, limits or expiry of a client token, without changing its secret.
      description: If the token already holds more than a new limit, those leases and tickets continue. Anything that it took while it had no limit doesn't count towards the new one. If you remove a pool, the token can no longer renew its leases in that pool.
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
            Licet-Warning: {$ref: "#/components/headers/Licet-Warning"}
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
  /v1/uses/settle:
    post:
      operationId: settleUses
      tags: [uses]
      summary: Spends some of the reserved uses, and releases the others.
      description: A reservation can be settled once (rule X4). The `Idempotency-Key` must be a ULID or a version 7 UUID (rule X3).
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "410": [reservation_ended]
        "413": [body_too_large]
        "415": [unsupported_media_type]
        "422": [idempotency_mismatch, invalid, request_too_new, request_too_old]
        "500": [internal]
        "503": [clock_skew, no_leader, not_initialised, not_ready, overloaded, shutting_down, superseded]
        "504": [outcome_unknown, timeout]
      parameters:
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
            schema: {$ref: "#/components/schemas/Settlement"}
      responses:
        "200":
          description: The uses that were spent, and what is left.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
            Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
            Licet-Warning: {$ref: "#/components/headers/Licet-Warning"}
            Idempotency-Key: {$ref: "#/components/headers/Idempotency-Key"}
            Licet-Proof: {$ref: "#/components/headers/Licet-Proof"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/UsesDone"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "410": {$ref: "#/components/responses/Gone"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "415": {$ref: "#/components/responses/MediaType"}
        "422": {$ref: "#/components/responses/Unprocessable"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
  /v1/uses:
    post:
      operationId: use
      tags: [uses]
      summary: Spends or reserves uses of a counted product.
      description: The request gets all of its uses or none (rule X2). The `Idempotency-Key` must be a ULID or a version 7 UUID, because the time in it tells the cluster whether it would still recognise a retry (rule X3). With `reserve`, the response has a secret `reservation`, which you need to settle the uses (rule X4).
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden, person_blocked, user_barred]
        "404": [no_pool, pool_not_found, product_not_in_pool]
        "409": [contract_ended, contract_not_started, customer_suspended, pool_ended, pool_inactive, product_ambiguous, product_not_counted, product_not_granted, proof_unavailable, release_not_covered, seat_out_of_service, use_capacity_reached, use_limit_reached, uses_exhausted]
        "413": [body_too_large]
        "415": [unsupported_media_type]
        "422": [idempotency_mismatch, invalid, request_too_new, request_too_old]
        "500": [internal]
        "503": [clock_skew, no_leader, not_initialised, not_ready, overloaded, shutting_down, superseded]
        "504": [outcome_unknown, timeout]
      parameters:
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
            schema: {$ref: "#/components/schemas/Use"}
      responses:
        "200":
          description: The uses, and what is left.
          headers:
            Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
            Licet-Node: {$ref: "#/components/headers/Licet-Node"}
            Licet-Index: {$ref: "#/components/headers/Licet-Index"}
            Licet-Term: {$ref: "#/components/headers/Licet-Term"}
            Licet-Repeated: {$ref: "#/components/headers/Licet-Repeated"}
            Licet-Dry-Run: {$ref: "#/components/headers/Licet-Dry-Run"}
            Licet-Warning: {$ref: "#/components/headers/Licet-Warning"}
            Idempotency-Key: {$ref: "#/components/headers/Idempotency-Key"}
            Licet-Proof: {$ref: "#/components/headers/Licet-Proof"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/UsesDone"}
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
    get:
      operationId: reportUses
      tags: [uses]
      summary: Reports the uses of counted products, and when they will run out.
      x-problems:
        "400": [bad_request]
        "401": [unauthorized]
        "403": [forbidden]
        "404": [customer_not_found]
        "500": [internal]
        "503": [no_leader, not_initialised, not_ready, overloaded, shutting_down]
        "504": [index_timeout, timeout]
      parameters:
        - name: product
          in: query
          description: Limits the report to this product.
          schema: {$ref: "#/components/schemas/Name"}
        - name: customer
          in: query
          description: Limits the report to this hosted customer.
          schema: {$ref: "#/components/schemas/Line"}
        - name: by
          in: query
          description: What each entry adds up.
          schema:
            type: string
            enum: [day, user, department]
            default: day
        - name: from
          in: query
          description: A time in the report's first day, in UTC. Defaults to the start of this month.
          schema: {$ref: "#/components/schemas/Time"}
        - name: to
          in: query
          description: The report has the days that begin before this time. Defaults to now.
          schema: {$ref: "#/components/schemas/Time"}
        - name: names
          in: query
          description: Shows users' names instead of pseudonyms, if you may see them (rule R5).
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
            application/json:
              schema: {$ref: "#/components/schemas/UseReport"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "500": {$ref: "#/components/responses/Internal"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/TimedOut"}
  /v1/vendors:
    get:
      operationId: listVendors
      tags: [vendors]
      summary: Lists the vendors, including removed ones.
      description: A caller with the `vendor` role sees only its own vendor.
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
      summary: Adds a vendor with its public keys (rule V1).
      description: From then on, only the vendor can change its keys. Adding the same vendor again changes nothing. If you add a vendor that was removed, its keys and contracts are restored.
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
            Licet-Warning: {$ref: "#/components/headers/Licet-Warning"}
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
      summary: Gives a name to the cluster's unnamed first vendor.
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
            Licet-Warning: {$ref: "#/components/headers/Licet-Warning"}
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
      summary: Removes a vendor that has no pools or instances (rule V3).
      description: The vendor's tokens are revoked, and its license requests and site quotas are deleted. Its contracts disappear from all lists, but you can still read their signed usage reports.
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
            Licet-Warning: {$ref: "#/components/headers/Licet-Warning"}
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
    bearer: {type: http, scheme: bearer, description: "An API token, a token from the node's configuration, or a token from an OpenID Connect identity provider. An instance can also use its license key for a few of its own routes (docs/reference/roles.md)."}
  parameters:
    BlockMissing:
      name: block_missing
      in: query
      description: Blocks the users who are missing from the list, in each area that the list covers. The value is the maximum number of active and dormant users to block. If more are missing, nothing is changed and the request fails with `too_many_missing`. The users stay blocked with the reason `directory` until a sync lists them again.
      schema: {type: integer, format: uint32, minimum: 1, maximum: 1000000000}
    BlockDisabled:
      name: block_disabled
      in: query
      description: The maximum number of active and dormant users to block because the list marks them as `blocked`. If there are more, nothing is changed and the request fails with `too_many_disabled`. The default is half of the instance's users or 5, whichever is more, but never all of several. Leave it out with `block_missing`, which counts these users too.
      schema: {type: integer, format: uint32, minimum: 1, maximum: 1000000000}
    ListArea:
      name: area
      in: query
      description: The area for all users in the file. It is required if the file has no `area` column and the instance has several areas.
      schema: {type: string, minLength: 1, maxLength: 64}
      example: primary
    NameColumn:
      name: name_column
      in: query
      description: The column that contains the user names, given by its heading or its number (starting at 1). By default, licet detects it.
      schema: {type: string, minLength: 1, maxLength: 1000}
      example: mail
    IDColumn:
      name: id_column
      in: query
      description: The column that contains the users' permanent ids, or `none`. By default, licet detects it.
      schema: {type: string, minLength: 1, maxLength: 1000}
      example: Employee ID
    StateColumn:
      name: state_column
      in: query
      description: The column that contains the users' states, or `none`. Use the form `COLUMN=VALUE,VALUE` to also list the values that mean active; users with any other value are blocked. By default, licet detects the column.
      schema: {type: string, minLength: 1, maxLength: 1000}
      example: Status=active,on leave
    DormantDays:
      name: dormant_days
      in: query
      description: Lists only active users who haven't logged in for this many full days (UTC), and who have been active for at least as long.
      schema: {type: integer, format: uint32, minimum: 1, maximum: 3650}
    WaitingIn:
      name: waiting_in
      in: query
      description: Lists only the users who are waiting for a license in this area, starting with the one who has waited longest (rule A3). The result is a single page, so you can't combine this with `after`.
      schema: {$ref: "#/components/schemas/Name"}
    EmptiedAreas:
      name: areas
      in: query
      description: A comma-separated list of additional areas in which the directory no longer has any active users. `block_missing` applies to these areas too. With this parameter, the list of users may be empty.
      schema: {type: string, minLength: 1, maxLength: 4159}
      example: extranet,support
    AccountName:
      name: account
      in: path
      required: true
      description: The user's name. Differences in case and similar variations don't matter (rule N1).
      schema: {$ref: "#/components/schemas/AccountName"}
      example: ann@acme.example
    AfterAccount:
      name: after
      in: query
      description: Starts the page after the user with this name. Use `next` from the previous page.
      schema: {$ref: "#/components/schemas/AccountName"}
    Staging:
      name: staging
      in: path
      required: true
      description: A name that you choose for the staged list.
      schema: {$ref: "#/components/schemas/Name"}
      example: nightly-1742
    Part:
      name: part
      in: path
      required: true
      description: The number of the part, starting at 1.
      schema: {type: integer, format: uint32, minimum: 1, maximum: 1000}
      example: 1
    Sender:
      name: Licet-Sender
      in: header
      description: Names the copy of the application that reports `active`, for example by its host name. The highest count among the senders applies. Report again whenever the permit has `activate`, because a report that another sender has contradicted is dropped after 10 minutes (rule I13).
      schema: {$ref: "#/components/schemas/Name"}
    AfterRow:
      name: after
      in: query
      description: Lists the entries after the one with this number. Use `next` from the previous page. You can't combine this with `before`.
      schema: {type: integer, format: uint64, minimum: 0, maximum: 9007199254740991}
    LastEventID:
      name: Last-Event-ID
      in: header
      description: The id of the last event that you received. The stream resumes after it. This header overrides `after`, so that a browser can reconnect with the same URL.
      schema: {type: integer, format: uint64, minimum: 0, maximum: 9007199254740991}
    AfterEvent:
      name: after
      in: query
      description: The same as `Last-Event-ID`, for clients that can't set headers. Use 0 to start with the very first event.
      schema: {type: integer, format: uint64, minimum: 0, maximum: 9007199254740991}
    EventPool:
      name: pool
      in: query
      description: Sends only events about this pool and its leases and tickets. Entries written by earlier versions identify an ended lease only by its id, so after reconnecting you may also receive such events for other pools.
      schema: {$ref: "#/components/schemas/Name"}
    EventUser:
      name: user
      in: query
      description: Sends only events about this user's seats. As with `pool`, after reconnecting you may also receive events about other users' ended leases.
      schema: {$ref: "#/components/schemas/Line"}
    EventTicket:
      name: ticket
      in: query
      description: Sends only events about this ticket.
      schema: {type: integer, format: uint64, minimum: 1, maximum: 9007199254740991}
    BeforeRow:
      name: before
      in: query
      description: Lists the entries before the one with this number. Use `previous` from the current page. You can't combine this with `after`.
      schema: {type: integer, format: uint64, minimum: 1, maximum: 9007199254740991}
    ActorFilter:
      name: actor
      in: query
      description: Includes only the writes by this actor.
      schema: {$ref: "#/components/schemas/Line"}
    KindFilter:
      name: kind
      in: query
      description: Includes only the writes of this kind.
      schema: {type: string, pattern: "^[a-z][a-z_]*$", maxLength: 64}
      example: create_instance
    OutcomeFilter:
      name: outcome
      in: query
      description: "Includes only the writes with this outcome: `ok`, a specific error code, or `refused` for any error."
      schema: {type: string, pattern: "^[a-z][a-z_]*$", maxLength: 64}
      example: contract_exhausted
    WholeRow:
      name: row
      in: query
      description: Includes the raw entry in the `row` field. A page then ends after 4 MiB of entries.
      schema:
        type: string
        enum: ["false", "true"]
        default: "false"
    RequestFilter:
      name: request_id
      in: query
      description: Includes only the write with this request id.
      schema: {$ref: "#/components/schemas/RequestID"}
    Row:
      name: seq
      in: path
      required: true
      description: The number of the audit entry.
      schema: {type: integer, format: uint64, minimum: 1, maximum: 9007199254740991}
      example: 42
    RowPool:
      name: pool
      in: query
      description: Lists only entries about this pool and its seats. Entries written by earlier versions identify an ended lease only by its id, without its pool.
      schema: {$ref: "#/components/schemas/Name"}
    RowUser:
      name: user
      in: query
      description: Lists only entries about this user, and the writes that they made while signed in.
      schema: {$ref: "#/components/schemas/Line"}
    RowLease:
      name: lease
      in: query
      description: Lists only entries about this lease.
      schema: {type: integer, format: uint64, minimum: 1, maximum: 9007199254740991}
    Renewals:
      name: renewals
      in: query
      description: Set to false to omit the entries that only renew a lease or keep a ticket alive.
      schema: {type: boolean, default: true}
    Resume:
      name: Licet-Resume
      in: header
      description: "The id and the handle of a lease whose program has stopped, separated by a full stop. If the lease's home node is isolated and you send `Licet-Ride-Out`, the node extends that lease and returns it with `riding` set, at index 0 (rule S7). Use the `handle` of the response from then on: the earlier one can no longer renew, check in or replace the lease. A node that has a quorum ignores the header. Never name a lease that another program is using, or whose check-in or replacement may have been applied."
      schema: {type: string, minLength: 3, maxLength: 145, pattern: "^[1-9][0-9]{0,15}[.][A-Za-z0-9_-]{1,128}$"}
      example: 42.bm90LXNlY3JldC1qdXN0LWFuLWV4
    Lapsed:
      name: Licet-Lapsed
      in: header
      description: Set to `true` if the lease time has run out by your own clock. An isolated node that has restarted then extends the lease only if it is sure that nobody else has the seat (rule S7).
      schema: {type: boolean, default: false}
    Prove:
      name: Licet-Prove
      in: header
      description: Set to `true` to get a signed proof in the `Licet-Proof` header. If the pool has a contract that is signed for this cluster, a checkout then gets its seats from such a contract.
      schema: {type: boolean, default: false}
    ProofVersion:
      name: Licet-Proof-Version
      in: header
      description: The newest proof format that the client understands. With `2`, a proof also contains the key rotation records that lead to a newer vendor key, and a borrowed seat comes with its signed grant and `signed_validity`. With `3`, an offline permit has the format `licet-permit-v2`, and its proof may be for a later contract of the instance.
      schema: {type: integer, format: uint32, minimum: 1, maximum: 4294967295, default: 1}
    Seen:
      name: Licet-Seen
      in: header
      description: The highest `Licet-Index` that your earlier writes returned. If the cluster hasn't reached that index, it must have been restarted from an older copy of its data, and it records that fact.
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
      description: Includes the private key of the current signing key, so that another cluster can sign with it.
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
      description: Starts the page after the contract with this id. Use `next` from the previous page.
      schema: {$ref: "#/components/schemas/ContractName"}
    ContractID:
      name: id
      in: path
      required: true
      description: The contract's id, or `VENDOR:ID` if several vendors use that id.
      schema: {$ref: "#/components/schemas/ContractName"}
      example: acme-2026
    Month:
      name: month
      in: query
      description: The month to report on, as YYYY-MM in UTC. Defaults to the previous month.
      schema: {type: string, minLength: 7, maxLength: 7, pattern: "^[0-9]{4}-[0-9]{2}$"}
      example: 2026-06
    CustomerName:
      name: customer
      in: path
      required: true
      description: The customer's id or current name. An e-mail address may be in any case.
      schema: {$ref: "#/components/schemas/Line"}
      example: Acme SA
    ScimArea:
      name: area
      in: path
      required: true
      description: The area whose named users are provisioned.
      schema: {$ref: "#/components/schemas/Name"}
    ScimID:
      name: user
      in: path
      required: true
      description: The id that licet assigned to the user.
      schema: {type: string, minLength: 1, maxLength: 400}
    ScimFilter:
      name: filter
      in: query
      description: A SCIM filter, such as `userName eq "ann@acme.example"`. Attributes that licet doesn't store match nothing.
      schema: {type: string, maxLength: 2048}
    ScimStartIndex:
      name: startIndex
      in: query
      description: The position of the first user on the page, starting at 1. Lower values are treated as 1.
      schema: {type: integer}
    ScimCount:
      name: count
      in: query
      description: The maximum number of users on the page. The default is 100 and the maximum is 1000. Negative values are treated as 0.
      schema: {type: integer}
    ScimAttributes:
      name: attributes
      in: query
      description: A comma-separated list of the attributes to return. `schemas` and `id` are always returned.
      schema: {type: string, maxLength: 2048}
    ScimExcluded:
      name: excludedAttributes
      in: query
      description: A comma-separated list of the attributes to omit.
      schema: {type: string, maxLength: 2048}
    GroupName:
      name: group
      in: path
      required: true
      description: The group's name.
      schema: {$ref: "#/components/schemas/NameOfGroup"}
      example: managers
    CustomerFilter:
      name: customer
      in: query
      description: Lists only what belongs to the hosted customer with this name or id.
      schema: {$ref: "#/components/schemas/Line"}
    Attention:
      name: attention
      in: query
      description: Leaves out what belongs to hosted customers about whom `licet doctor` has no finding, and whose queues are empty. To find renewals, suspensions and requests for seats, list the customers with `only`. It has no effect for a caller who may not read all customers.
      schema: {type: boolean, default: false}
    OfCustomer:
      name: customer
      in: query
      description: The hosted customer that the request is about, spelled as in its contracts. Operators use this parameter. A customer's own token doesn't need it (rule M1).
      schema: {$ref: "#/components/schemas/Line"}
    AfterGroup:
      name: after
      in: query
      description: Starts the page after the group with this name. Use `next` from the previous page.
      schema: {$ref: "#/components/schemas/NameOfGroup"}
    AfterInstance:
      name: after
      in: query
      description: Starts the page after the instance with this serial number. Use `next` from the previous page.
      schema: {type: integer, format: uint64, minimum: 0, maximum: 9007199254740991, default: 0}
    ContractFilter:
      name: contract
      in: query
      description: Lists only the instances of this contract.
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
      description: How up to date the data must be. A `linearizable` read sees every write that completed before the read began. A `stale` read returns this node's local data, reports its age in `Licet-Age-Ms`, and works without a leader.
      schema: {$ref: "#/components/schemas/Consistency"}
    MinIndex:
      name: min_index
      in: query
      description: Makes the node wait until it has applied this log index. To read your own write, pass the `Licet-Index` from its response.
      schema: {type: integer, format: uint64, minimum: 0, maximum: 9007199254740991, default: 0}
      example: 1742
    DryRun:
      name: dry_run
      in: query
      description: Shows what would happen without changing anything (rule K7). The response contains no license key, handle or token.
      schema: {type: boolean, default: false}
    IdempotencyKey:
      name: Idempotency-Key
      in: header
      description: "The request id, which makes the write safe to retry: a retry with the same id returns the first outcome (rule E1). The id may be in double quotes, as in a structured field (RFC 9651). If you omit the header, the node generates an id."
      schema: {type: string, minLength: 1, maxLength: 200, pattern: "^([A-Za-z0-9._:-]{1,64}|\"[A-Za-z0-9._:-]{1,64}\"(;.*)?)$"}
      example: 01J9ZQ4T3M8Y6V0R5W2K7C1XBN
    IfMatch:
      name: If-Match
      in: header
      description: Applies the change only if the object still has this revision, which you get from `ETag` or `revision` in an earlier read (rule E4, RFC 9110). Send exactly one tag. Use `"1"` to require that a group, quota or webhook does not exist yet. `*` accepts any revision, which is the same as omitting the header.
      schema: {type: string, maxLength: 18, pattern: "^(\\*|\"[1-9][0-9]{0,15}\")$"}
      example: "\"1742\""
    Timeout:
      name: Licet-Timeout-Ms
      in: header
      description: How long you are willing to wait for the response, in milliseconds. It can only shorten the node's own timeout.
      schema: {type: integer, minimum: 1, maximum: 3600000}
      example: 2500
    MayWait:
      name: Licet-May-Wait
      in: header
      description: Set to `true` to let the node delay the renewal by up to a second, so that it can write several renewals to disk together (rule K2). The node doesn't delay it if the lease expires in less than 5 seconds or the request times out in less than 2.
      schema: {type: boolean, default: false}
    LeaseID:
      name: lease
      in: path
      required: true
      description: The lease's id, which is also its fencing number.
      schema: {type: integer, format: uint64, minimum: 1, maximum: 9007199254740991}
      example: 42
    PoolFilter:
      name: pool
      in: query
      description: Lists only the leases in this pool.
      schema: {$ref: "#/components/schemas/Name"}
    UserFilter:
      name: user
      in: query
      description: Lists only the leases of this user.
      schema: {$ref: "#/components/schemas/Line"}
    ProjectFilter:
      name: project
      in: query
      description: Lists only the connections to this project.
      schema: {$ref: "#/components/schemas/Line"}
    AfterLease:
      name: after
      in: query
      description: Starts the page after the lease with this id. Use `next` from the previous page.
      schema: {type: integer, format: uint64, minimum: 0, maximum: 9007199254740991, default: 0}
    Reason:
      name: reason
      in: query
      description: The reason for revoking the lease. It is shown to the holder and recorded in the audit trail.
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
      description: Lists only the deliveries of the notification with this id.
      schema: {type: integer, format: uint64, minimum: 1, maximum: 9007199254740991}
      example: 3
    StateOfDelivery:
      name: state
      in: query
      description: Lists only the deliveries in this state.
      schema:
        type: string
        enum: [waiting, delivered, dead]
        x-go-type: string
      example: dead
    ServerName:
      name: name
      in: path
      required: true
      description: The name under which the server is monitored.
      schema: {$ref: "#/components/schemas/Name"}
      example: cae
    Everywhere:
      name: everywhere
      in: query
      description: Confirms that you mean everybody with this name. Without it, the request fails with `person_ambiguous` if the name may be a different person's at several hosted customers or login domains.
      schema: {type: boolean}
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
      description: Lists only the pools of this contract.
      schema: {$ref: "#/components/schemas/ContractName"}
    AfterPool:
      name: after
      in: query
      description: Starts the page after the pool with this name. Use `next` from the previous page.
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
      description: The start of the period. The first hour returned is the hour that contains this time. Defaults to 24 hours before `to`.
      schema: {$ref: "#/components/schemas/Time"}
    To:
      name: to
      in: query
      description: The end of the period. Only hours that begin before this time are returned. Defaults to now.
      schema: {$ref: "#/components/schemas/Time"}
    WithProduct:
      name: product
      in: query
      description: Lists only what has this product, or counts its units.
      schema: {$ref: "#/components/schemas/Name"}
    OnlyFull:
      name: full
      in: query
      description: Lists only pools that are full, that have queued requests, or that are active but have no free seat of one of their products.
      schema: {type: boolean, default: false}
    AfterProject:
      name: after
      in: query
      description: Starts the page after the project with this name. Use `next` from the previous page.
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
      description: Starts the page after the ticket with this id. Use `next` from the previous page.
      schema: {type: integer, format: uint64, minimum: 0, maximum: 9007199254740991, default: 0}
    Wait:
      name: wait
      in: query
      description: How many seconds to wait for a change.
      schema: {type: integer, minimum: 0, maximum: 60, default: 0}
    LicenseRequestFilter:
      name: contract
      in: query
      description: Lists only the requests for this contract.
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
      description: Set to `true` to make this node the lease's home node, if the pool has a partition grace period (`ride_out`). Send renewals to the same node, because it can extend the lease while a network partition isolates it (rule S1).
      schema: {type: boolean, default: false}
    TokenID:
      name: token
      in: path
      required: true
      description: The token's id.
      schema: {type: integer, format: uint64, minimum: 1, maximum: 9007199254740991}
      example: 7
    AfterToken:
      name: after
      in: query
      description: Starts the page after the token with this id. Use `next` from the previous page.
      schema: {type: integer, format: uint64, minimum: 0, maximum: 9007199254740991, default: 0}
    Limit:
      name: limit
      in: query
      description: The maximum number of items on a page.
      schema: {type: integer, minimum: 1, maximum: 1000, default: 100}
    Search:
      name: search
      in: query
      description: Lists only items whose name contains this text, ignoring case. For leases, the search covers the user and the host.
      schema: {$ref: "#/components/schemas/Line"}
    AfterNumber:
      name: after
      in: query
      description: Starts the page after the item with this number. Use `next` from the previous page.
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
      description: A chain of signed documents that links this response to the vendor's key (rule C6). It is set if you sent `Licet-Prove` and the vendor signed the contract for this cluster.
      schema: {type: string, minLength: 1}
    ScimLocation:
      description: The path of the new user.
      required: true
      schema: {type: string, pattern: ^/scim/v2/}
    ScimChallenge:
      description: The authentication challenge. Set with status 401 and 403 (RFC 6750).
      schema: {type: string}
    ScimRetryAfter:
      description: How many seconds to wait before you retry. Set with status 429 and 503.
      schema: {type: integer, minimum: 1}
    ScimAllow:
      description: The methods that the path supports. Set with status 405.
      schema: {type: string}
    ETag:
      description: The object's revision in double quotes, for use in `If-Match` (rule E4). Usage and activity don't change it.
      schema: {type: string, pattern: "^\"[1-9][0-9]{0,15}\"$"}
    Licet-Request-Id:
      description: The id of this HTTP request in the node's log.
      required: true
      schema: {type: string, pattern: "^[0-9A-HJKMNP-TV-Z]{26}$"}
    Licet-Node:
      description: The id of the node that sent the response.
      required: true
      schema: {type: string, minLength: 1}
    Licet-Index:
      description: The Raft index of the state that was read, or of the log entry that recorded the write.
      required: true
      schema: {type: integer, format: uint64, minimum: 0}
    Licet-Term:
      description: The Raft term of the state that was read.
      required: true
      schema: {type: integer, format: uint64, minimum: 0}
    Licet-Age-Ms:
      description: The maximum age of the data, in milliseconds. Only set for stale reads.
      schema: {type: integer, format: int64, minimum: 0}
    Licet-Repeated:
      description: Set if the response is the recorded outcome of an earlier request with the same request id.
      schema: {type: boolean}
    Licet-Dry-Run:
      description: Set if the request was a dry run, so nothing was changed.
      schema: {type: boolean}
    Licet-Warning:
      description: A sentence for the user, if the write has changed an object that was last set from files (rule G4).
      schema: {type: string}
    Idempotency-Key:
      description: The request id of the write.
      required: true
      schema: {$ref: "#/components/schemas/RequestID"}
    Index:
      description: The Raft index of the state or log entry that the response is based on, if any.
      schema: {type: integer, format: uint64, minimum: 0}
    Term:
      description: The Raft term of the state that was read, if any.
      schema: {type: integer, format: uint64, minimum: 0}
    RequestKey:
      description: The request id, if the node submitted a write to the cluster.
      schema: {$ref: "#/components/schemas/RequestID"}
    Allow:
      description: The methods that the path supports.
      required: true
      schema: {type: string}
    Retry-After:
      description: How many seconds to wait before you retry.
      required: true
      schema: {type: integer, minimum: 1}
    Challenge:
      description: Set with the code `forbidden`, and contains the error `insufficient_scope` (RFC 6750).
      schema: {type: string}
    WWW-Authenticate:
      description: The required authentication scheme, with the error `invalid_token` if the token is invalid (RFC 6750).
      required: true
      schema: {type: string}
    Location:
      description: The path of the new object.
      required: true
      schema: {type: string, pattern: ^/v1/}
  responses:
    ScimRefused:
      description: An error in SCIM format (RFC 7644, section 3.12). It embeds the problem object that other routes return.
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
      description: The request is invalid.
      headers:
        Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
        Licet-Node: {$ref: "#/components/headers/Licet-Node"}
      content:
        application/problem+json:
          schema: {$ref: "#/components/schemas/Problem"}
    Unauthorized:
      description: The token is missing or invalid.
      headers:
        Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
        Licet-Node: {$ref: "#/components/headers/Licet-Node"}
        WWW-Authenticate: {$ref: "#/components/headers/WWW-Authenticate"}
      content:
        application/problem+json:
          schema: {$ref: "#/components/schemas/Problem"}
    Forbidden:
      description: Your role doesn't allow the request, the object isn't yours, or the user isn't allowed to have the seat.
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
      description: The object does not exist.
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
      description: The path doesn't support this method. No documented operation returns this status.
      headers:
        Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
        Licet-Node: {$ref: "#/components/headers/Licet-Node"}
        Allow: {$ref: "#/components/headers/Allow"}
      content:
        application/problem+json:
          schema: {$ref: "#/components/schemas/Problem"}
    Conflict:
      description: The request conflicts with the current state or with a licensing rule.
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
      description: The object was removed or has ended.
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
      description: The object doesn't have the revision in `If-Match`.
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
      description: The request body is too large.
      headers:
        Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
        Licet-Node: {$ref: "#/components/headers/Licet-Node"}
      content:
        application/problem+json:
          schema: {$ref: "#/components/schemas/Problem"}
    MediaType:
      description: The request body has an unsupported media type.
      headers:
        Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
        Licet-Node: {$ref: "#/components/headers/Licet-Node"}
      content:
        application/problem+json:
          schema: {$ref: "#/components/schemas/Problem"}
    Unprocessable:
      description: The request is well-formed, but its content is invalid.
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
      description: You have exceeded a rate limit. Every operation except `getHealth` and `getReadiness` can return this status, even though it isn't listed there.
      headers:
        Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
        Licet-Node: {$ref: "#/components/headers/Licet-Node"}
        Retry-After: {$ref: "#/components/headers/Retry-After"}
      content:
        application/problem+json:
          schema: {$ref: "#/components/schemas/Problem"}
    Internal:
      description: The node had an internal error. If the request was a write, its outcome is unknown.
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
      description: This node or cluster doesn't support the request.
      headers:
        Licet-Request-Id: {$ref: "#/components/headers/Licet-Request-Id"}
        Licet-Node: {$ref: "#/components/headers/Licet-Node"}
        Idempotency-Key: {$ref: "#/components/headers/RequestKey"}
      content:
        application/problem+json:
          schema: {$ref: "#/components/schemas/Problem"}
    Unavailable:
      description: The node can't serve the request at the moment. Nothing was changed.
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
      description: The request timed out.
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
        name: {type: string, minLength: 1, maxLength: 254, description: "The user name, as the user typed it."}
      example: {name: ann@acme.example}
    Login:
      type: object
      additionalProperties: false
      description: Whether a named user may log in (rule A8). `account` and `permit` are set only when `logIn` allows the login.
      required: [allowed]
      properties:
        allowed: {type: boolean, description: True if the user may log in.}
        reason: {type: string, description: "Why the login is denied: `instance_removed`, `contract_ended`, `contract_not_started`, `customer_suspended`, `not_activated`, `account_not_found`, `blocked`, `waiting_for_seat`, `not_in_directory` or `dormant`. A dormant user gets a license at their next `logIn` if one is free.", x-go-type-skip-optional-pointer: true}
        message: {type: string, description: "Why the login is denied, as a message to show to the user.", x-go-type-skip-optional-pointer: true}
        account: {type: string, description: "The user's name as licet stores it. The offline permit is valid only for this name.", x-go-type-skip-optional-pointer: true}
        permit: {$ref: "#/components/schemas/SignedPermit"}
      example: {allowed: false, reason: waiting_for_seat, message: Your account is waiting for a free license. Please ask your administrator.}
    SignedPermit:
      type: object
      additionalProperties: false
      description: A signed offline permit, with the documents that are needed to verify it. docs/internals/formats.md describes the documents.
      required: [document]
      properties:
        document: {type: string, description: The signed offline permit.}
        proof: {type: string, description: "The signed documents that link the permit to the vendor's key. Only set if the contract is bound to this cluster (rule C6).", x-go-type-skip-optional-pointer: true}
        successors: {type: string, description: "The signed documents that link the cluster's earlier signing keys to its current key, separated by spaces.", x-go-type-skip-optional-pointer: true}
    Permit:
      type: object
      additionalProperties: false
      description: An instance's offline permit, with the users that it covers.
      required: [permit, activate, messages]
      properties:
        permit: {$ref: "#/components/schemas/SignedPermit"}
        accounts:
          type: array
          items: {$ref: "#/components/schemas/AccountName"}
          description: The active users. The permit contains a hash of their names, in this order.
          x-go-type-skip-optional-pointer: true
        activate: {type: boolean, description: "True if the instance hasn't been activated with its current license key yet, or should report its counts again (rule I13)."}
        messages:
          type: array
          items: {type: string}
          description: Messages to show to the application's administrator.
        warnings:
          type: array
          items: {type: string}
          description: Those of the messages that don't follow from the signed permit, such as a coming loss of licenses.
          x-go-type-skip-optional-pointer: true
      example:
        permit: {document: licet-permit-v1.9f86d081884c7d65.e30.c2lnbmF0dXJl}
        accounts: [ann]
        activate: false
        messages: ["primary: 29 of 30 left."]
    AccountName: {description: "The name of a named user, which is a login name or an e-mail address. It has 1 to 254 bytes of printable UTF-8, starts with a letter, a digit or an underscore, and contains no slash. Lookups ignore differences in case and similar variations (rule N1).", type: string, minLength: 1, maxLength: 254, pattern: "^[^/]+$", x-go-type: string}
    AccountState:
      description: The state of a named user. Only active users use a license (rule A1).
      type: string
      enum: [active, blocked]
    Account:
      type: object
      additionalProperties: false
      description: A named user of an instance.
      required: [serial, name, area, state, created, changed]
      properties:
        serial: {type: integer, format: uint64, minimum: 1, description: "The instance's serial number."}
        name: {$ref: "#/components/schemas/AccountName"}
        area: {$ref: "#/components/schemas/Name"}
        state: {$ref: "#/components/schemas/AccountState"}
        reason:
          type: string
          enum: [admin, limit, directory]
          description: "Why the user is blocked. `admin`: an administrator blocked them. `limit`: no license was free. `directory`: a list marked them as disabled, they were missing from a sync, or the application removed them."
          x-go-type: string
          x-go-type-skip-optional-pointer: true
        dormant: {type: boolean, description: "True if the user was blocked for not logging in, and only until their next login. `reason` is then `admin` (rule A9).", x-go-type-skip-optional-pointer: true}
        deactivated: {type: boolean, description: True if the identity provider has deactivated the user with SCIM. `reason` is then `admin`., x-go-type-skip-optional-pointer: true}
        removed: {type: string, format: date-time, description: "When the application or the identity provider removed the user. licet deletes the record 30 days later, unless an administrator has blocked the user (rule A4)."}
        exempt: {type: boolean, description: True if the user is exempt from being blocked as dormant (rule A9)., x-go-type-skip-optional-pointer: true}
        exempt_until: {type: string, format: date-time, description: When the exemption expires. Omitted if it never does.}
        created: {type: string, format: date-time}
        changed: {type: string, format: date-time, description: "When the user was last blocked, unblocked or moved."}
        login: {$ref: "#/components/schemas/Login"}
        last_login: {type: string, format: date-time, description: "The start of the day (UTC) on which the user last logged in, if they ever have. Like `login`, it is omitted in responses to writes."}
        external_id: {type: string, description: "The user's permanent id in the directory, if licet knows it. Omitted in responses to writes.", x-go-type-skip-optional-pointer: true}
        same_as: {type: string, description: "The instance's second named user for this person, under their login or their address at the login domain. Such pairs date from before the domain was set, or from licet 0.8.0. Omitted in responses to writes.", x-go-type-skip-optional-pointer: true}
        revision: {$ref: "#/components/schemas/Revision"}
      example: {serial: 1, name: ann@acme.example, area: primary, state: active, created: "2026-09-01T08:01:00Z", changed: "2026-09-01T08:01:00Z"}
    Dormancy:
      type: object
      additionalProperties: false
      required: [days]
      properties:
        days: {type: integer, format: uint32, minimum: 1, maximum: 3650, description: The number of full days (UTC) without a login after which a user is dormant.}
      example: {days: 90}
    DormantAccounts:
      type: object
      additionalProperties: false
      required: [accounts, total]
      properties:
        accounts:
          type: array
          items: {$ref: "#/components/schemas/AccountName"}
          description: The first 1,000 dormant users, starting with the one who has gone longest without a login.
        total: {type: integer, format: uint64, minimum: 0, description: The total number of dormant users.}
        no_logins: {type: boolean, description: "True if no login has ever been recorded for the instance, so all of its users will eventually look dormant.", x-go-type-skip-optional-pointer: true}
        waits: {type: boolean, description: True if the rule blocks nobody until the instance reports a login., x-go-type-skip-optional-pointer: true}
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
        next: {type: string, description: The value of `after` for the next page. Omitted on the last page., x-go-type-skip-optional-pointer: true}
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
      description: A change to a named user. Set exactly one of `state`, `area`, `name` and `exempt`.
      minProperties: 1
      maxProperties: 3
      properties:
        state: {$ref: "#/components/schemas/AccountState"}
        area: {$ref: "#/components/schemas/Name"}
        name: {$ref: "#/components/schemas/AccountName"}
        exempt: {type: boolean, description: "Set to true to exempt the user from being blocked as dormant. A user who is dormant now becomes active if a license is free. When the exemption ends, the days without a login are counted from zero again (rule A9)."}
        exempt_until: {type: string, format: date-time, minLength: 20, maxLength: 35, description: "When the exemption expires. By default, it never does."}
        merge: {description: "If another user already has the new name, merges the two users. The merged user is active if either of them was, and uses one license.", type: boolean, default: false, x-go-type-skip-optional-pointer: true}
      example: {state: blocked}
    AccountMove:
      type: object
      additionalProperties: false
      required: [to, users]
      properties:
        to: {type: integer, format: uint64, minimum: 1, maximum: 9007199254740991, description: "The other instance's serial number."}
        users:
          type: array
          minItems: 1
          maxItems: 10000
          items: {$ref: "#/components/schemas/AccountName"}
        area: {type: string, minLength: 1, maxLength: 64, description: "The new area. By default, each user keeps theirs.", x-go-type-skip-optional-pointer: true}
        with_licenses: {type: boolean, description: Also moves a license of the allocation for each active user. Both instances get a new license key., x-go-type-skip-optional-pointer: true}
      example:
        to: 2
        users: [ann@acme.example]
    AccountChanged:
      type: object
      additionalProperties: false
      description: The result of changing a named user, with the new totals of their area.
      required: [account, totals]
      properties:
        account: {$ref: "#/components/schemas/Account"}
        totals: {$ref: "#/components/schemas/AreaTotals"}
        deleted: {type: boolean, description: True if the user was deleted., x-go-type-skip-optional-pointer: true}
      example:
        account: {serial: 1, name: ann@acme.example, area: primary, state: active, created: "2026-09-01T08:01:00Z", changed: "2026-09-01T08:01:00Z"}
        totals: {maximum: 15, active: 12, blocked: 1}
    AreaTotals:
      type: object
      additionalProperties: false
      description: The number of named users in one area.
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
          description: The totals for each area, by area name.
      example:
        areas:
          primary: {maximum: 15, active: 12, blocked: 1}
    ListedAccount:
      type: object
      additionalProperties: false
      description: A user in a directory. The state `blocked` says that the directory has disabled them.
      required: [name, area]
      properties:
        name: {$ref: "#/components/schemas/AccountName"}
        area: {$ref: "#/components/schemas/Name"}
        state: {$ref: "#/components/schemas/AccountState"}
        external_id: {type: string, minLength: 1, maxLength: 254, description: "The user's permanent id in the directory. A sync uses it to recognise a user whose name has changed.", x-go-type-skip-optional-pointer: true}
    StagedAccount:
      type: object
      additionalProperties: false
      required: [name, area]
      properties:
        name: {$ref: "#/components/schemas/AccountName"}
        area: {$ref: "#/components/schemas/Name"}
        state: {$ref: "#/components/schemas/AccountState"}
        inactive: {type: boolean, description: "With the state `blocked`: the directory has the user as inactive, so a later sync can activate them.", x-go-type-skip-optional-pointer: true}
        line: {type: integer, format: uint32, minimum: 1, maximum: 1000000000, x-go-type: uint32, description: "The user's line number in your file, for error messages.", x-go-type-skip-optional-pointer: true}
        external_id: {type: string, minLength: 1, maxLength: 254, description: "The user's permanent id in the directory. A sync uses it to recognise a user whose name has changed.", x-go-type-skip-optional-pointer: true}
    SyncList:
      type: object
      additionalProperties: false
      required: [accounts]
      properties:
        accounts:
          type: array
          maxItems: 50000
          items: {$ref: "#/components/schemas/ListedAccount"}
          description: The users in the directory. The list can be empty only if you set the `areas` parameter.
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
      description: A reference to a list that was uploaded with `stageAccounts`.
      required: [staging, parts, sha256]
      properties:
        staging: {$ref: "#/components/schemas/Name"}
        parts: {type: integer, format: uint32, minimum: 1, maximum: 1000, x-go-type: uint32, description: The number of parts that you uploaded.}
        sha256: {description: "The hex SHA-256 hash of all users in order. Each user is written as the name, a tab, the area, a tab, `Yes` (active) or `No`, and a line feed.", type: string, minLength: 64, maxLength: 64, pattern: "^[0-9a-f]{64}$", x-go-type: string}
      example: {staging: nightly-1742, parts: 3, sha256: 9f86d081884c7d659a2feaa0c55ad015a3bf4f1b2b0b822cd15d6c15b0f00a08}
    Staged:
      type: object
      additionalProperties: false
      required: [staging, parts, accounts, expires]
      properties:
        staging: {$ref: "#/components/schemas/Name"}
        parts: {type: integer, format: uint32, minimum: 1, description: The number of parts uploaded so far.}
        accounts: {type: integer, format: uint32, minimum: 1, description: The number of users in all parts.}
        expires: {type: string, format: date-time, description: When the list is deleted unless you upload another part.}
      example: {staging: nightly-1742, parts: 1, accounts: 5000, expires: "2026-09-01T09:01:00Z"}
    Imported:
      type: object
      additionalProperties: false
      required: [active, blocked]
      properties:
        active: {type: integer, format: uint64, minimum: 0, description: The number of users who were created as active.}
        blocked: {type: integer, format: uint64, minimum: 0, description: The number of users who were created as blocked.}
        columns: {type: string, description: A readable description of which columns were used. Omitted for a staged list., x-go-type-skip-optional-pointer: true}
        note: {type: string, description: A readable note on what licet assumed about the file or skipped in it. Usually omitted., x-go-type-skip-optional-pointer: true}
      example: {active: 12, blocked: 1}
    SyncResult:
      description: The result of a sync for one user. `still_blocked` means that no license is free. `admin_blocked` means that an administrator blocked the user. `not_moved` means that no license is free in the new area, so the user stays active in the old one. `disabled` means that the list marks the user as `blocked`.
      type: string
      enum: [unchanged, created_active, created_blocked, activated, still_blocked, admin_blocked, moved, not_moved, disabled]
      x-go-type: string
    Synced:
      type: object
      additionalProperties: false
      required: [results, active, blocked, missing, missing_total]
      properties:
        results:
          type: array
          items: {$ref: "#/components/schemas/SyncResult"}
          description: The result for each user, in the order of the list.
        active: {$ref: "#/components/schemas/Quantities"}
        blocked: {$ref: "#/components/schemas/Quantities"}
        missing:
          type: array
          items: {$ref: "#/components/schemas/AccountName"}
          description: The users who were blocked because they are disabled or missing. Only the first 1,000 by name are included.
        missing_total: {type: integer, format: uint64, minimum: 0, description: The total number of users who were blocked because they are disabled or missing.}
        dormant:
          description: The zero-based positions in the list of the users who are `admin_blocked` only because they are dormant, until their next login (rule A9).
          type: array
          items: {type: integer, format: uint32, minimum: 0}
          x-go-type-skip-optional-pointer: true
        renamed:
          description: The zero-based positions in the list of the users who were renamed. `results` says what else happened to them.
          type: array
          items: {type: integer, format: uint32, minimum: 0}
          x-go-type-skip-optional-pointer: true
        warnings:
          type: array
          items: {type: string}
          description: Sentences about what still has a renamed user's old name.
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
        name: {type: string, minLength: 1, maxLength: 254, description: A login name or an e-mail address.}
      example: {name: ann@acme.example}
    PersonRecord:
      type: object
      additionalProperties: false
      description: One stored record or audit entry about a person.
      required: [kind]
      properties:
        kind: {type: string}
        row: {type: integer, format: uint64, minimum: 0, description: The number of the audit entry., x-go-type-skip-optional-pointer: true}
        time: {type: string, format: date-time}
        outcome: {type: string, x-go-type-skip-optional-pointer: true}
        data: {description: "The stored record, or the request.", x-go-type: json.RawMessage, x-go-type-skip-optional-pointer: true}
        result: {description: The result of the request., x-go-type: json.RawMessage, x-go-type-skip-optional-pointer: true}
      example:
        kind: account
        data: {name: ann@acme.example}
    PersonFile:
      type: object
      additionalProperties: false
      description: All data that is stored about a person.
      required: [name, node, made, stored, history, missing]
      properties:
        name: {type: string}
        node: {type: string, description: The node that created the export.}
        made: {type: string, format: date-time, description: When the export was created.}
        stored:
          type: array
          items: {$ref: "#/components/schemas/PersonRecord"}
          description: The records in the cluster's current state.
        history:
          type: array
          items: {$ref: "#/components/schemas/PersonRecord"}
          description: The entries in the audit trail.
        missing:
          type: array
          items: {$ref: "#/components/schemas/AuditRange"}
          description: The ranges of audit entries that this node doesn't have.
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
      description: A backup that somebody downloaded.
      required: [time, actor, node]
      properties:
        time: {type: string, format: date-time}
        actor: {type: string}
        node: {type: string}
      example: {time: "2026-09-01T08:00:00Z", actor: token-3, node: lyon}
    KeptMachine:
      type: object
      additionalProperties: false
      description: One of a person's machines that stays listed in a group or pool.
      required: [machine, kind, name]
      properties:
        machine: {type: string, description: "The machine's name, as it is spelled in the list."}
        kind: {type: string, description: "Where the machine is listed: `group`, or `pool` for a restriction, limit or reservation."}
        name: {type: string, description: The name of the group or pool.}
      example: {machine: ws-5, kind: group, name: lab}
    PersonForgotten:
      type: object
      additionalProperties: false
      description: The result of erasing a person's data.
      required: [records, backups]
      properties:
        records: {type: integer, format: uint64, minimum: 0, description: "The number of records in the cluster's state that contained the person's name."}
        backups:
          type: array
          items: {$ref: "#/components/schemas/TakenBackup"}
          description: The backups that were downloaded earlier and may contain the name. The nodes' scheduled backups and their copies may contain it too, but are not listed.
        backups_withheld: {type: boolean, description: "True if the caller is a customer's administrator. `backups` is then always empty.", x-go-type-skip-optional-pointer: true}
        customer: {type: string, description: "The customer, if the erasure was limited to one customer's data.", x-go-type-skip-optional-pointer: true}
        erased_customer: {type: string, description: "Set if the person was a removed customer, whose contracts were erased too: the id that replaces theirs in the audit trail (rule M17).", x-go-type-skip-optional-pointer: true}
        customers:
          type: array
          items: {type: string}
          description: The hosted customers that had a person with this name, if there are several.
          x-go-type-skip-optional-pointer: true
        other_names:
          type: array
          items: {type: string}
          description: "Names that were not erased: other logins and e-mail addresses in the person's named-user records, and former names that another named user may have today."
          x-go-type-skip-optional-pointer: true
        tokens:
          type: array
          items: {type: string}
          description: The names of the person's tokens that were revoked.
          x-go-type-skip-optional-pointer: true
        also_erased:
          type: array
          items: {type: string}
          description: The person's former names, machines and tokens, which were erased too.
          x-go-type-skip-optional-pointer: true
        kept_machines:
          type: array
          items: {$ref: "#/components/schemas/KeptMachine"}
          description: The person's machines that stay listed in groups and pools, because removing them could change who gets a seat.
          x-go-type-skip-optional-pointer: true
        warnings:
          type: array
          items: {type: string}
          description: Sentences about how the erasure changes who gets a seat or a named-user license.
          x-go-type-skip-optional-pointer: true
        not_erased:
          type: array
          items: {type: string}
          description: Always omitted, because an erasure also covers the names of machines and tokens.
          x-go-type-skip-optional-pointer: true
        unsearched_from: {type: integer, format: uint64, minimum: 1, description: "If the search timed out, the first audit entry that wasn't searched for former names and machines. The name itself is still erased from all entries.", x-go-type-skip-optional-pointer: true}
      example:
        records: 2
        backups: []
    AuditSeat:
      type: object
      additionalProperties: false
      description: An event that affected a lease, a ticket or a request for seats.
      required: [event, pool, product, user, client]
      properties:
        event: {type: string, description: "What happened: `lease_began`, `lease_seen`, `lease_lingers`, `lease_withdrawn`, `lease_ended`, `ticket_began`, `offer_made`, `offer_withdrawn`, `ticket_ended`, `cost_changed`, `project_converted` or `refused` (a denial). `borrow_shared` and `borrow_unshared` say that running programs have begun or ceased to share a borrowed seat. A monitored server's log adds `denial_seen`, `queueing_seen` and `dequeueing_seen`. A node that was isolated adds `standby_granted` and `outage_denial`. Later versions may add other values."}
        cause: {type: string, description: "Why the lease or ticket ended: `returned`, `revoked`, `idle`, `ran_out`, `lingered`, `replaced`, `pool_ended`, `impossible` or `claimed`. For a denial, the error code. Every event of a restore has `restored`.", x-go-type-skip-optional-pointer: true}
        seats: {type: integer, format: int64, description: "The change in the number of the product's seats in use, including offered seats.", x-go-type-skip-optional-pointer: true}
        lease: {type: integer, format: uint64, minimum: 1, x-go-type-skip-optional-pointer: true}
        ticket: {type: integer, format: uint64, minimum: 1, x-go-type-skip-optional-pointer: true}
        pool: {type: string}
        product: {type: string}
        user: {type: string}
        client: {type: string}
        project: {type: string, x-go-type-skip-optional-pointer: true}
        cost_centre: {type: string, x-go-type-skip-optional-pointer: true}
        since: {type: string, format: date-time, description: When the lease or ticket began.}
        last_heard: {type: string, format: date-time, description: "For a lease that ended, when its holder last contacted the cluster."}
      example: {event: lease_ended, cause: ran_out, seats: -1, lease: 7, pool: design, product: cad, user: ann@acme.example, client: ws-17, last_heard: "2026-06-01T12:00:00Z"}
    AuditChange:
      type: object
      additionalProperties: false
      description: A changed field, with its old and new value. For a list, `before` has the removed entries and `after` has the added ones.
      required: [field]
      properties:
        field: {type: string}
        before: {type: string, description: The old value. Omitted if there was none., x-go-type-skip-optional-pointer: true}
        after: {type: string, description: The new value. Omitted if there is none., x-go-type-skip-optional-pointer: true}
        list: {type: boolean, description: True if the field is a list., x-go-type-skip-optional-pointer: true}
      example: {field: size, before: "5", after: "8"}
    AuditRow:
      type: object
      additionalProperties: false
      description: An audit entry, which records one write and its outcome. Each entry contains a hash of all entries up to and including itself, so any change or omission can be detected.
      required: [seq, index, time, kind, outcome, chain, source]
      properties:
        seq: {type: integer, format: uint64, minimum: 1, description: "The entry's number. Entries are numbered from 1, without gaps."}
        index: {type: integer, format: uint64, minimum: 0, description: The Raft index of the log entry that recorded the write.}
        time: {type: string, format: date-time}
        actor: {type: string, description: Who sent the request. Omitted if the leader made the write itself., x-go-type-skip-optional-pointer: true}
        request_id: {type: string, description: "The request id, from `Idempotency-Key`.", x-go-type-skip-optional-pointer: true}
        kind: {type: string, description: "The kind of write, such as `create_instance`. A kind that only a newer version knows appears as `kind N`."}
        subject: {description: "The fields of the request, without secrets. Omitted if they were too long or contained a signed document.", type: object, additionalProperties: true, x-go-type: json.RawMessage, x-go-type-skip-optional-pointer: true}
        outcome: {type: string, pattern: "^[a-z][a-z_]*$", description: "`ok`, or the error code if the write was rejected."}
        detail: {type: string, description: "Why the write was rejected, with the relevant numbers.", x-go-type-skip-optional-pointer: true}
        next: {type: string, description: What you can do about the error., x-go-type-skip-optional-pointer: true}
        facts:
          description: The numbers and names from `detail`, in machine-readable form.
          type: object
          additionalProperties:
            oneOf:
              - {type: integer, format: int64}
              - {type: string}
          x-go-type-skip-optional-pointer: true
        chain: {type: string, pattern: "^[0-9a-f]{64}$", description: The SHA-256 hash chain over all entries up to and including this one.}
        event: {type: string, description: "The name of the event. Only set in the event stream, and in lists that include results.", x-go-type-skip-optional-pointer: true}
        result: {description: "The result of the write, such as the lease, without secrets. Only set together with `event`.", type: object, additionalProperties: true, x-go-type: json.RawMessage, x-go-type-skip-optional-pointer: true}
        row: {type: string, format: byte, description: "The raw entry as nodes store it on disk, from which you can recompute the hash chain. Only set if you request it.", x-go-type-skip-optional-pointer: true}
        source: {$ref: "#/components/schemas/AuditSource"}
        actor_name: {type: string, description: "The name of the actor's API token, or of the person who signed in with a company account.", x-go-type-skip-optional-pointer: true}
        seats:
          type: array
          items: {$ref: "#/components/schemas/AuditSeat"}
          description: The seat events that the write caused, in order. A search by pool, user or lease includes only the matching events. Entries written by earlier versions have only denials.
          x-go-type-skip-optional-pointer: true
        seats_omitted: {type: integer, format: uint64, minimum: 0, description: "The number of additional seat events that didn't fit into the entry.", x-go-type-skip-optional-pointer: true}
        changes:
          type: array
          items: {$ref: "#/components/schemas/AuditChange"}
          description: The fields that the write changed.
          x-go-type-skip-optional-pointer: true
        changes_omitted: {type: integer, format: uint64, minimum: 0, description: "The number of additional changes, such as members of a group, that didn't fit into the entry.", x-go-type-skip-optional-pointer: true}
        erased: {type: boolean, description: True if personal data was erased from the entry., x-go-type-skip-optional-pointer: true}
        folded: {type: integer, format: uint64, minimum: 0, description: "The number of entries directly before this one that the node has compacted. They were renewals, ticket keep-alives and repeated denials, and don't count as missing.", x-go-type-skip-optional-pointer: true}
        chain_before: {type: string, pattern: "^[0-9a-f]{64}$", description: The hash chain value after the last compacted entry., x-go-type-skip-optional-pointer: true}
        repeats: {type: integer, format: uint64, minimum: 0, description: The number of repeats of this denial that were compacted since the last one that is listed., x-go-type-skip-optional-pointer: true}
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
        detail: "Contract acme-2026 does not have enough left for area primary: you asked for 5, but it has 0 available (30 of 30 allocated)."
        next: Ask for no more than is available, reduce other allocations, or ask the vendor for more.
        facts: {contract: acme-2026, area: primary, asked: 5, free: 0, allocated: 30, max: 30}
        chain: 9f86d081884c7d659a2feaa0c55ad015a3bf4f1b2b0b822cd15d6c15b0f00a08
        source: state
    AuditSource:
      description: "Where an audit entry was read from: the replicated `state`, or a `file` on the responding node."
      type: string
      enum: [state, file]
    AuditRange:
      type: object
      additionalProperties: false
      description: A range of audit entry numbers, including both ends.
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
        last: {type: integer, format: uint64, minimum: 0, description: The number of the newest entry in the audit trail.}
        chain: {type: string, pattern: "^[0-9a-f]{64}$", description: The SHA-256 hash chain over all entries up to and including the newest one.}
        oldest: {type: integer, format: uint64, minimum: 1, description: The number of the oldest entry that is still in the replicated state.}
        missing:
          type: array
          items: {$ref: "#/components/schemas/AuditRange"}
          description: The ranges of entries that are neither in the replicated state nor in this node's files. Other nodes may have them.
          x-go-type-skip-optional-pointer: true
        next: {type: integer, format: uint64, minimum: 1, description: The value of `after` for the next page. Omitted on the last page., x-go-type-skip-optional-pointer: true}
        previous: {type: integer, format: uint64, minimum: 1, description: The value of `before` for the previous page. Omitted on the first page., x-go-type-skip-optional-pointer: true}
        clock_setbacks:
          type: array
          items: {$ref: "#/components/schemas/ClockSetback"}
          description: The last 100 times that the cluster's time was set back. In a search by time, entries from before a setback count as no later than that setback's `to`.
          x-go-type-skip-optional-pointer: true
        searched: {type: integer, format: uint64, minimum: 0, description: The number of entries that the node examined for this page., x-go-type-skip-optional-pointer: true}
      example:
        rows: []
        last: 42
        chain: 9f86d081884c7d659a2feaa0c55ad015a3bf4f1b2b0b822cd15d6c15b0f00a08
        oldest: 1
    CheckoutPart:
      type: object
      additionalProperties: false
      description: One kind of resource in a checkout.
      properties:
        count: {type: integer, format: uint64, minimum: 1, maximum: 32, description: The default is 1., x-go-type-skip-optional-pointer: true}
        seat: {type: string, minLength: 1, maxLength: 64, pattern: "^[A-Za-z0-9][A-Za-z0-9._-]*$", description: The name or number of one specific resource to check out from a resource pool (rule V6)., x-go-type-skip-optional-pointer: true}
        where:
          type: object
          maxProperties: 16
          additionalProperties: {type: string, minLength: 1, maxLength: 500}
          description: "The values that the resources from a resource pool must have, such as `{\"bus\": \"can\"}` (rule V9). Commas separate the items of a value, and a resource must have all that are listed here. If the key ends with `!`, it must have none of them, and with `~` at least one, as in `{\"flaky!\": \"yes\", \"mcu~\": \"stm32,nrf52\"}`."
          x-go-type-skip-optional-pointer: true
    Checkout:
      type: object
      additionalProperties: false
      description: A request for seats (rule K1).
      required: [product, user, client]
      properties:
        pool: {type: string, minLength: 1, maxLength: 64, pattern: "^[A-Za-z0-9][A-Za-z0-9._-]*$", description: "The pool to check out from. If you omit it, licet chooses among the pools that the token and the user may use (rule K8).", x-go-type-skip-optional-pointer: true}
        product: {$ref: "#/components/schemas/Name"}
        vendor: {type: string, minLength: 1, maxLength: 64, pattern: "^[A-Za-z0-9][A-Za-z0-9._-]*$", description: The vendor of the product. You need it only if you omit `pool` and several vendors have a product with this name., x-go-type-skip-optional-pointer: true}
        vendor_keys:
          type: array
          maxItems: 64
          description: The ids of the vendor keys that the program trusts. licet then considers only the pools of those vendors. If these keys can verify the proofs of some contracts, licet uses only those contracts.
          items: {$ref: "#/components/schemas/KeyID"}
          x-go-type: "[]string"
          x-go-type-skip-optional-pointer: true
        user: {$ref: "#/components/schemas/User"}
        client: {$ref: "#/components/schemas/ClientName"}
        count: {type: integer, format: uint64, minimum: 1, maximum: 1000000000, description: The number of seats. The request gets all of them or none (rule K5). Defaults to 1., x-go-type-skip-optional-pointer: true}
        ttl: {type: integer, format: uint32, minimum: 1, maximum: 2592000, description: "The lease time in seconds. The lease expires unless you renew it within this time. Defaults to the pool's `ttl_default`.", x-go-type-skip-optional-pointer: true}
        project: {type: string, minLength: 1, maxLength: 254, description: "The project to connect to, for products that are licensed with `mono` or `team` project tokens (rule T1).", x-go-type-skip-optional-pointer: true}
        groups:
          type: array
          maxItems: 64
          description: The groups that the user belongs to. They are ignored unless the pool has `trust_caller_groups` (rule W2).
          items: {$ref: "#/components/schemas/NameOfGroup"}
          x-go-type: "[]string"
          x-go-type-skip-optional-pointer: true
        cost_centre: {type: string, minLength: 1, maxLength: 64, description: "The cost centre that pays for the seats, for reports.", x-go-type-skip-optional-pointer: true}
        seat: {type: string, minLength: 1, maxLength: 64, pattern: "^[A-Za-z0-9][A-Za-z0-9._-]*$", description: The name or number of one specific resource to check out from a resource pool (rule V6)., x-go-type-skip-optional-pointer: true}
        where:
          type: object
          maxProperties: 16
          additionalProperties: {type: string, minLength: 1, maxLength: 500}
          description: "The values that the resources from a resource pool must have, such as `{\"bus\": \"can\"}` (rule V9). Commas separate the items of a value, and a resource must have all that are listed here. If the key ends with `!`, it must have none of them, and with `~` at least one, as in `{\"flaky!\": \"yes\", \"mcu~\": \"stm32,nrf52\"}`."
          x-go-type-skip-optional-pointer: true
        parts:
          type: array
          minItems: 2
          maxItems: 32
          items: {$ref: "#/components/schemas/CheckoutPart"}
          description: In place of `seat` and `where`, asks for different resources of the pool, all or none (rule V13). The parts can have up to 32 resources together, which is then the `count`.
          x-go-type-skip-optional-pointer: true
        job: {type: string, minLength: 1, maxLength: 254, description: "A label for the job that appears in lists, such as the URL of its CI page.", x-go-type-skip-optional-pointer: true}
        borrow_days: {type: integer, format: uint32, minimum: 1, maximum: 3650, description: Borrows the seats for offline use for this many days (rule K4). Use 3650 to borrow for as long as the pool and the contract allow., x-go-type-skip-optional-pointer: true}
        replaces: {$ref: "#/components/schemas/Replaced"}
        fingerprint: {type: string, minLength: 64, maxLength: 64, pattern: "^[0-9a-f]{64}$", description: "A hash that identifies this machine. The borrowed seat is locked to the machine, and replaces a seat that the user has already borrowed on it (rules K11, K12).", x-go-type-skip-optional-pointer: true}
        portable: {type: boolean, default: false, description: Set to true if the borrowed seat is for a different machine than the one in `fingerprint`. The seat is then locked only if the contract requires a lock., x-go-type-skip-optional-pointer: true}
        move: {type: boolean, default: false, description: "Moves the user's oldest borrowed seat from another machine to this one, which counts as an early return (rule K13). Requires `fingerprint`.", x-go-type-skip-optional-pointer: true}
        move_from: {type: string, minLength: 1, maxLength: 254, description: The host name of the machine that gives up its seat. Implies `move`., x-go-type-skip-optional-pointer: true}
        queue: {type: boolean, default: false, description: "Queues the request if no seats are free, instead of denying it (rule Q1).", x-go-type-skip-optional-pointer: true}
        head_start: {type: integer, format: uint32, minimum: 1, maximum: 2592000, description: "The request's priority, in seconds. The request is queued as if it had arrived this much earlier. The `max_head_start` of the pool or the token must allow it (rule Q8).", x-go-type-skip-optional-pointer: true}
        released: {type: string, format: date-time, description: The release date of the program. licet checks it if the contract covers only releases up to a certain date (rule C7)., minLength: 20, maxLength: 35}
      example: {pool: design, product: cad, user: ann@acme.example, client: ws-17}
    Replaced:
      type: object
      additionalProperties: false
      description: An existing lease that the new lease replaces, taking over its seats without queueing (rule K9). It must be for the same user, machine and product. If the checkout is denied or queued, the existing lease continues.
      required: [lease, handle]
      properties:
        lease: {type: integer, format: uint64, minimum: 1, maximum: 9007199254740991}
        handle: {$ref: "#/components/schemas/Handle"}
        seat_numbers:
          type: array
          maxItems: 1000
          items: {type: integer, format: uint32, minimum: 1, maximum: 10000}
          description: The shared resources that the lease had. If it has ended, the new lease gets those that are free.
      example: {lease: 42, handle: bm90LXNlY3JldC1qdXN0LWFuLWV4}
    User: {description: "The user who gets the seats. Differences in case and similar variations of the name don't matter (rule N1). Use an e-mail address if the pool's restrictions or reservations list domains or addresses.", type: string, minLength: 1, maxLength: 254, x-go-type: string}
    ClientName: {description: The host or device on which the seats are used., type: string, minLength: 1, maxLength: 254, x-go-type: string}
    Handle: {description: "The secret that was returned with a lease or ticket, and proves that you hold it (rule K6).", type: string, minLength: 1, maxLength: 128, x-go-type: string}
    CheckoutDone:
      type: object
      additionalProperties: false
      description: "The result of a checkout: a lease if the seats were granted, or a ticket if the request was queued."
      properties:
        lease: {$ref: "#/components/schemas/Lease"}
        ticket: {$ref: "#/components/schemas/Ticket"}
        asked: {type: string, description: The hash of the request as the node received it. Only set if you sent `Licet-Prove` (rule C6). docs/internals/formats.md describes how it is computed., x-go-type-skip-optional-pointer: true}
      example:
        lease: {id: 42, pool: design, product: cad, user: ann@acme.example, client: ws-17, count: 1, ttl: 300, since: "2026-09-01T08:00:00Z", ends: "2026-09-01T08:05:00Z", borrow: false, lingering: false, renewals: 0, handle: bm90LXNlY3JldC1qdXN0LWFuLWV4}
    Explanation:
      type: object
      additionalProperties: false
      description: Whether a checkout would be granted, and the result of each condition.
      required: [granted, conditions]
      properties:
        granted: {type: boolean, description: True if the checkout would be granted now.}
        conditions:
          type: array
          items: {$ref: "#/components/schemas/Condition"}
        pool: {type: string, description: "If the request names no pool, the pool that would grant it, or whose denial it would get. `conditions` refers to this pool.", x-go-type-skip-optional-pointer: true}
        pools:
          type: array
          items: {$ref: "#/components/schemas/PoolAnswer"}
          description: If the request names no pool, the result for each pool, in the order in which licet tries them.
          x-go-type-skip-optional-pointer: true
        balance: {$ref: "#/components/schemas/UseBalance"}
        ticket: {$ref: "#/components/schemas/Ticket"}
        waits_for:
          type: array
          items: {$ref: "#/components/schemas/Condition"}
          description: If the user already has a `ticket` for the product on that host, the conditions that keep it waiting. The other fields are about a further request, which would queue behind it.
          x-go-type-skip-optional-pointer: true
        denying_tokens:
          type: array
          items: {type: string}
          description: "With `users_token`, if the user's token is unknown: the names of the client tokens with which they would be denied."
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
      description: The result of a checkout in one pool.
      required: [pool, granted, conditions]
      properties:
        pool: {$ref: "#/components/schemas/Name"}
        granted: {type: boolean, description: True if this pool would grant the request.}
        conditions:
          type: array
          items: {$ref: "#/components/schemas/Condition"}
    ConditionOutcome:
      description: "The result of a condition. `holds`: it is met. `fails`: it is not met. `not_checked`: it was skipped because an earlier condition failed."
      type: string
      enum: [holds, fails, not_checked]
    Condition:
      type: object
      additionalProperties: false
      description: One condition that a checkout must meet.
      required: [name, outcome]
      properties:
        name: {type: string}
        outcome: {$ref: "#/components/schemas/ConditionOutcome"}
        code: {type: string, pattern: "^[a-z][a-z_]*$", description: "If the condition fails, the error code of the denial.", x-go-type-skip-optional-pointer: true}
        detail: {type: string, description: Why the condition fails., x-go-type-skip-optional-pointer: true}
        next: {type: string, description: What you can do about it., x-go-type-skip-optional-pointer: true}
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
      description: One operation of a bulk request. Set exactly one of the fields.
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
      description: The result of one operation of a bulk request. Exactly one of the fields is set.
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
      description: A member of the cluster, as the responding node sees it.
      required: [id, address, voter, leader, healthy]
      properties:
        id: {$ref: "#/components/schemas/NodeID"}
        site: {type: string, x-go-type-skip-optional-pointer: true}
        address: {type: string, description: The address at which other nodes reach the member.}
        http: {type: string, description: The URL at which the member serves the API., x-go-type-skip-optional-pointer: true}
        version: {type: string, x-go-type-skip-optional-pointer: true}
        voter: {type: boolean, description: "True if the member votes. A new member doesn't vote until it has caught up."}
        replica: {type: boolean, description: "True if the member is a replica, which never votes.", x-go-type-skip-optional-pointer: true}
        leader: {type: boolean}
        healthy: {type: boolean, description: True if the member responds to this node or to another one and keeps up with the leader.}
        cause: {type: string, description: "Why the member is unhealthy, if that is known: `slow_disk`, `starved` (of processor time), `stalled` (it runs, but finishes no write), `dial_fails` (only old connections to it work) or `handshake_stalls` (TCP connects, but TLS times out).", x-go-type-skip-optional-pointer: true}
        delay_ms: {type: integer, format: int64, minimum: 0, description: "For `slow_disk`, `starved` and `stalled`, the member's last long wait, in milliseconds.", x-go-type-skip-optional-pointer: true}
        last_contact_ms: {type: integer, format: int64, minimum: 0, description: "The time since the member last heard from the leader, in milliseconds."}
        index: {type: integer, format: uint64, minimum: 0, description: "The index of the last entry in the member's Raft log."}
        clock_offset_ms: {type: integer, format: int64, description: "How far the member's clock is ahead of the responding node's, in milliseconds. Omitted if the member is unreachable."}
        certificate_ends: {type: string, format: date-time, description: "When the first of the member's certificates expires."}
        safeguards: {$ref: "#/components/schemas/Safeguards"}
        history: {$ref: "#/components/schemas/MemberHistory"}
        rollback: {$ref: "#/components/schemas/Rollback"}
        gossip: {$ref: "#/components/schemas/MemberGossip"}
        links: {$ref: "#/components/schemas/MemberLinks"}
        backlog: {$ref: "#/components/schemas/MemberBacklog"}
        heartbeat_timeout_ms: {type: integer, format: int64, minimum: 0, description: "The member's `raft.heartbeat_timeout`, in milliseconds.", x-go-type-skip-optional-pointer: true}
        preferred_sites:
          type: array
          items: {type: string}
          description: The member's `cluster.preferred_sites`.
        miscounted: {type: string, description: "The internal counters that the member has found to be wrong, separated by commas. Omitted once the cluster has rebuilt them.", x-go-type-skip-optional-pointer: true}
    MemberLinks:
      type: object
      additionalProperties: false
      description: Which other members a member can connect to on the node port. The link to a member in neither list is unknown. Omitted if the member has not reported its links recently.
      properties:
        reaches:
          type: array
          items: {type: string}
          description: The ids of the members that respond to it.
          x-go-type-skip-optional-pointer: true
        unreachable:
          type: array
          items: {type: string}
          description: The ids of the members that have not responded to it for at least four seconds.
          x-go-type-skip-optional-pointer: true
        unresolved:
          type: array
          items: {type: string}
          description: The ids of the members whose host names it can't resolve.
          x-go-type-skip-optional-pointer: true
        failed_connections:
          type: object
          additionalProperties: {type: string}
          description: "The voters that respond to this voter on an old connection while new connections fail, by id. The value is the cause: `dial_fails`, `handshake_stalls` (TCP connects, but TLS times out), `own_certificate` (the other voter rejects this one's certificate) or `peer_certificate` (the reverse)."
          x-go-type-skip-optional-pointer: true
        round_trips_ms:
          type: object
          additionalProperties: {type: integer, format: int64, minimum: 1}
          description: The shortest of the last five round trips to each member, in milliseconds, by id.
          x-go-type-skip-optional-pointer: true
    MemberBacklog:
      type: object
      additionalProperties: false
      description: How far a member is behind the leader. Omitted unless the member reaches the leader, and has lacked a committed entry for several seconds.
      required: [entries, measured_ms, received_bytes, written_bytes]
      properties:
        entries: {type: integer, format: uint64, minimum: 0, description: The number of log entries that it lacks.}
        measured_ms: {type: integer, format: int64, minimum: 0, description: "The recent period in which the bytes were counted, in milliseconds."}
        received_bytes: {type: integer, format: int64, minimum: 0, description: "The bytes of log entries, snapshots and heartbeats that the member has received."}
        written_bytes: {type: integer, format: int64, minimum: 0, description: "The bytes by which the leader's log has grown."}
    MemberGossip:
      type: object
      additionalProperties: false
      description: Where a member gossips, and which other members it can't reach that way.
      required: [address]
      properties:
        address: {type: string, description: "The address at which other nodes reach the member's gossip port."}
        no_tcp:
          type: array
          items: {type: string}
          description: The ids of the members that it reaches on the node port, but not with gossip over TCP.
          x-go-type-skip-optional-pointer: true
        no_udp:
          type: array
          items: {type: string}
          description: The ids of the members that it reaches on the node port, but not with gossip over UDP.
          x-go-type-skip-optional-pointer: true
    Safeguards:
      type: object
      additionalProperties: false
      description: The state of a member's backups and other disaster recovery measures.
      required: [backup_every_seconds]
      properties:
        backup: {type: string, format: date-time, description: When the member wrote its latest backup.}
        backup_every_seconds: {type: integer, format: uint64, minimum: 0, description: "The interval between scheduled backups, in seconds. 0 if the member writes none."}
        backup_fault: {type: string, description: "Why the last backup failed, if it did.", x-go-type-skip-optional-pointer: true}
        recovery_file: {type: string, format: date-time, description: When a recovery file was last written on the member.}
        recovery_file_outdated: {type: boolean, description: True if keys have changed since the recovery file was written., x-go-type-skip-optional-pointer: true}
        has_authority: {type: boolean, description: "True if the member holds the private key of the cluster's certificate authority (CA).", x-go-type-skip-optional-pointer: true}
        copies: {type: boolean, description: True if the member is configured to copy its backups off the machine., x-go-type-skip-optional-pointer: true}
        copy: {type: string, format: date-time, description: When the member last copied a backup.}
        copy_fault: {type: string, description: "Why the last copy failed, if it did.", x-go-type-skip-optional-pointer: true}
    MemberHistory:
      type: object
      additionalProperties: false
      description: How a member's history differs from that of the other members. Omitted if it doesn't. For an unreachable member, it rests on what that member last reported.
      properties:
        only_here: {$ref: "#/components/schemas/HistoryAmount"}
        fetching: {$ref: "#/components/schemas/HistoryAmount"}
    HistoryAmount:
      type: object
      additionalProperties: false
      description: "Some history: in `only_here`, what no other member has yet, and in `fetching`, what the member still has to get from the others."
      required: [entries, hours]
      properties:
        entries: {type: integer, format: uint64, minimum: 0, description: The number of audit entries.}
        hours: {type: integer, format: uint64, minimum: 0, description: "The hours of statistics, rounded up."}
    Rollback:
      type: object
      additionalProperties: false
      description: Whether the cluster can be rolled back to the version that it ran before its last upgrade.
      required: [version]
      properties:
        version: {type: string, description: The version before the upgrade.}
        closed_by: {type: string, description: The change that made a rollback impossible. Omitted while a rollback is still possible., x-go-type-skip-optional-pointer: true}
        closed: {type: string, format: date-time, description: When a rollback became impossible.}
    MemberList:
      type: object
      additionalProperties: false
      required: [members]
      properties:
        leader: {type: string, description: "The leader's id.", x-go-type-skip-optional-pointer: true}
        members:
          type: array
          items: {$ref: "#/components/schemas/Member"}
          description: The members, sorted by id.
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
        forward: {type: boolean, description: "Accepts clocks that have jumped ahead, even though contracts expire as a result.", x-go-type-skip-optional-pointer: true}
      example: {forward: false}
    ClockSet:
      type: object
      additionalProperties: false
      required: [from, to]
      properties:
        from: {type: string, format: date-time, description: "The cluster's time before the change."}
        to: {type: string, format: date-time, description: "The cluster's time after the change. It equals `from` if no change was needed."}
        contracts:
          type: array
          items: {$ref: "#/components/schemas/Name"}
          description: The first 100 contracts that are valid again. With `forward`, the contracts whose current revision expires.
          x-go-type-skip-optional-pointer: true
        borrows: {type: integer, format: uint64, minimum: 0, description: The number of borrowed seats whose start date is now in the future. They keep their dates and stay in use., x-go-type-skip-optional-pointer: true}
      example:
        from: "2027-09-01T08:00:00Z"
        to: "2026-09-01T08:00:00Z"
        contracts: [acme-2026]
    ClockSetback:
      type: object
      additionalProperties: false
      description: An occasion on which the cluster's time was set back (rule D5).
      required: [row, from, to]
      properties:
        row: {type: integer, format: uint64, minimum: 1, description: The number of the audit entry that records the change.}
        from: {type: string, format: date-time}
        to: {type: string, format: date-time}
    JoinTokenRequest:
      type: object
      additionalProperties: false
      required: [node]
      properties:
        node: {$ref: "#/components/schemas/NodeID"}
        ttl_seconds: {type: integer, format: uint64, minimum: 60, maximum: 86400, default: 3600, description: "How long the token is valid, in seconds."}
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
    GossipKeyID: {description: "The id of a gossip key, which is the first 12 hex digits of its hash.", type: string, pattern: "^[0-9a-f]{12}$"}
    MemberGossipKey:
      type: object
      additionalProperties: false
      required: [id, answers]
      properties:
        id: {$ref: "#/components/schemas/NodeID"}
        answers: {type: boolean, description: "True if the member responded. Otherwise, its keys are unknown."}
        key: {type: string, description: "The key that the member encrypts with. Omitted if gossip isn't encrypted.", x-go-type-skip-optional-pointer: true}
        other: {type: string, description: A second key that the member accepts during a rotation., x-go-type-skip-optional-pointer: true}
        generation: {type: integer, format: uint64, minimum: 0, description: A counter that increases with each step of each rotation. 0 is the key from the configuration., x-go-type-skip-optional-pointer: true}
    GossipKeyList:
      type: object
      additionalProperties: false
      required: [members]
      properties:
        members:
          type: array
          items: {$ref: "#/components/schemas/MemberGossipKey"}
          description: The members, sorted by id.
      example:
        members:
          - {id: bordeaux, answers: true, key: 5f70bf18a086, generation: 3}
          - {id: lyon, answers: true, key: 5f70bf18a086, generation: 3}
          - {id: paris, answers: false}
    MissedMember:
      type: object
      additionalProperties: false
      description: A member that couldn't be reached during a key rotation.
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
          description: The members that have the new key.
        missed:
          type: array
          items: {$ref: "#/components/schemas/MissedMember"}
          description: The members that didn't respond. They get the key when they are reachable again.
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
          description: The contracts whose seats the vendors' programs will reject until the vendors sign them again. Only set in the response to retiring a key.
    SigningKeyState:
      description: The state of a signing key. The cluster signs with the `current` key. Signatures of a `former` key are still valid, and signatures of a `retired` key are not.
      type: string
      enum: [current, former, retired]
    SigningKeyHolder:
      type: object
      additionalProperties: false
      required: [id, answers, current]
      properties:
        id: {$ref: "#/components/schemas/NodeID"}
        answers: {type: boolean, description: True if the member responded.}
        current: {type: boolean, description: True if the member has the current private key.}
    SigningKeyList:
      type: object
      additionalProperties: false
      required: [keys, members]
      properties:
        keys:
          type: array
          items: {$ref: "#/components/schemas/SigningKey"}
          description: The keys, newest first.
        members:
          type: array
          items: {$ref: "#/components/schemas/SigningKeyHolder"}
          description: The members, sorted by id.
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
          description: The members that have the new key.
        missed:
          type: array
          items: {$ref: "#/components/schemas/MissedMember"}
          description: The members that didn't respond. They get the key when they are reachable again.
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
        node: {type: string, description: The node that wrote the backup.}
        created: {type: string, format: date-time, description: When the backup was written.}
        index: {type: integer, format: uint64, minimum: 0, description: The Raft index of the backup.}
        digest: {type: string, description: The digest of the backup.}
        now_index: {type: integer, format: uint64, minimum: 0, description: The Raft index of the restored state.}
        now_digest: {type: string, description: The digest of the restored state.}
        changes:
          type: array
          items: {$ref: "#/components/schemas/AuditChange"}
          description: What the restore changes, as in its audit entry. An object that it deletes is the `before` of a list such as `pools` or `instances.lyon.named_users`. Omitted from the response to a repeated request.
        changes_omitted: {type: integer, format: uint64, minimum: 0, description: "The number of additional changes that didn't fit into the response.", x-go-type-skip-optional-pointer: true}
        at_risk: {$ref: "#/components/schemas/SeatsAtRisk"}
        warnings:
          type: array
          items: {type: string}
          description: Sentences about who gets access back, what stays removed, and which tickets are dropped.
      example: {cluster: 01K4JQ2V9M4QH8M3T2W6R5E7YA, node: lyon, created: "2026-09-01T08:01:00Z", index: 1742, digest: 5f0c, now_index: 9134, now_digest: a3d1}
    Configuration:
      type: object
      additionalProperties: false
      description: Definitions of whole objects. A field that a definition omits has its default, except that an omitted setting keeps its value unless the request prunes (rule G6).
      properties:
        settings: {$ref: "#/components/schemas/SettingsChange"}
        prices:
          type: array
          maxItems: 10000
          items: {$ref: "#/components/schemas/PriceConfiguration"}
          x-go-type-skip-optional-pointer: true
        groups:
          type: object
          maxProperties: 5000
          additionalProperties: {$ref: "#/components/schemas/GroupConfiguration"}
          x-go-type-skip-optional-pointer: true
        quotas:
          type: array
          maxItems: 10000
          items: {$ref: "#/components/schemas/QuotaConfiguration"}
          x-go-type-skip-optional-pointer: true
        pools:
          type: array
          maxItems: 10000
          items: {$ref: "#/components/schemas/PoolConfiguration"}
          x-go-type-skip-optional-pointer: true
        instances:
          type: array
          maxItems: 10000
          items: {$ref: "#/components/schemas/InstanceConfiguration"}
          x-go-type-skip-optional-pointer: true
        tokens:
          type: array
          maxItems: 10000
          items: {$ref: "#/components/schemas/TokenConfiguration"}
          x-go-type-skip-optional-pointer: true
        webhooks:
          type: array
          maxItems: 10000
          items: {$ref: "#/components/schemas/WebhookConfiguration"}
          x-go-type-skip-optional-pointer: true
        reused_names:
          type: object
          maxProperties: 10000
          additionalProperties: {type: integer, format: uint64, minimum: 1, maximum: 9007199254740991}
          description: The names of renamed or erased people that now mean newcomers, each with the audit entry at which it became free (rule R10).
          x-go-type-skip-optional-pointer: true
      example:
        groups:
          managers:
            users: [ann]
        prices:
          - {product: cad, vendor: first, cents: 420000}
    PriceConfiguration:
      type: object
      additionalProperties: false
      required: [product, vendor, cents]
      properties:
        product: {$ref: "#/components/schemas/Name"}
        vendor: {$ref: "#/components/schemas/Name"}
        cents: {type: integer, format: uint64, minimum: 0, maximum: 100000000000, description: "The annual price of one seat or unit, in hundredths of the currency. 0 means that no price is set."}
    GroupConfiguration:
      type: object
      additionalProperties: false
      properties:
        synced: {type: boolean, description: "True if a directory sync maintains the members, which are then not listed.", x-go-type-skip-optional-pointer: true}
        users: {$ref: "#/components/schemas/GroupEntries"}
        machines: {$ref: "#/components/schemas/GroupEntries"}
        networks: {$ref: "#/components/schemas/Entries"}
        remove: {$ref: "#/components/schemas/GroupMembers"}
    QuotaConfiguration:
      type: object
      additionalProperties: false
      required: [contract, site]
      properties:
        contract: {$ref: "#/components/schemas/ContractName"}
        site: {$ref: "#/components/schemas/Name"}
        areas:
          type: object
          maxProperties: 64
          additionalProperties: {$ref: "#/components/schemas/Count"}
          description: The named users of each area.
          x-go-type-skip-optional-pointer: true
        products:
          type: object
          maxProperties: 64
          additionalProperties: {$ref: "#/components/schemas/Count"}
          description: The seats of each product.
          x-go-type-skip-optional-pointer: true
    PoolConfiguration:
      type: object
      additionalProperties: false
      required: [definition]
      properties:
        definition: {$ref: "#/components/schemas/PoolRequest"}
        inactive: {type: boolean, description: True if the pool is deactivated (rule P6)., x-go-type-skip-optional-pointer: true}
        active: {type: boolean, description: Activates the pool even if somebody has deactivated it by hand (rule G6)., x-go-type-skip-optional-pointer: true}
    InstanceConfiguration:
      type: object
      additionalProperties: false
      required: [name, contract]
      properties:
        name: {$ref: "#/components/schemas/Name"}
        contract: {$ref: "#/components/schemas/ContractName"}
        allocation:
          type: object
          maxProperties: 64
          additionalProperties: {$ref: "#/components/schemas/Count"}
          description: The named users of each area.
          x-go-type-skip-optional-pointer: true
        follow:
          type: array
          maxItems: 64
          items: {$ref: "#/components/schemas/Name"}
          description: The areas in which the instance gets all the licenses that other instances leave.
          x-go-type-skip-optional-pointer: true
        site: {type: string, minLength: 1, maxLength: 64, pattern: "^[A-Za-z0-9][A-Za-z0-9._-]*$", description: "The site that the pool or instance belongs to. Site operators of this site may then manage it. By default, it belongs to no site, and a token that is limited to a site can't access it.", x-go-type-skip-optional-pointer: true}
        note: {type: string, minLength: 1, maxLength: 500, description: "A one-line note for administrators, up to 500 bytes. Empty by default.", x-go-type-skip-optional-pointer: true}
        dormant_days: {type: integer, format: uint32, minimum: 1, maximum: 3650, description: The number of days without a login after which users are blocked automatically. Omitted if the instance has no such rule (rule A9)., x-go-type-skip-optional-pointer: true}
    TokenConfiguration:
      type: object
      additionalProperties: false
      required: [name, role]
      properties:
        name: {$ref: "#/components/schemas/Name"}
        role: {$ref: "#/components/schemas/Name"}
        only: {type: string, minLength: 1, maxLength: 9, pattern: ^(reports|help-desk|observe|shop|slurm)$, description: "Limits the role to one task: `reports` or `slurm` for an auditor, `help-desk` for a site operator, or `observe` or `shop` for an operator.", x-go-type-skip-optional-pointer: true}
        person: {type: string, minLength: 1, maxLength: 254, description: "Assigns the role to the company account with this name (see `oidc.user_claim`) instead of creating a secret. This works for the `operator`, `site-operator` and `auditor` roles.", x-go-type-skip-optional-pointer: true}
        site: {type: string, minLength: 1, maxLength: 64, pattern: "^[A-Za-z0-9][A-Za-z0-9._-]*$", description: "For the `site-operator` role, the site that the token is limited to.", x-go-type-skip-optional-pointer: true}
        vendor: {type: string, minLength: 1, maxLength: 64, pattern: "^[A-Za-z0-9][A-Za-z0-9._-]*$", description: "For the `vendor` role, the name of the vendor. It is needed only if the cluster has several vendors.", x-go-type-skip-optional-pointer: true}
        instance: {type: string, minLength: 1, maxLength: 64, pattern: "^[A-Za-z0-9][A-Za-z0-9._-]*$", description: "For the `instance` role, the name of the instance.", x-go-type-skip-optional-pointer: true}
        contract: {type: string, minLength: 1, maxLength: 64, description: The contract of that instance., x-go-type-skip-optional-pointer: true}
        read_only: {type: boolean, description: "For the `instance` role, prevents the token from changing anything and from reading the license key.", x-go-type-skip-optional-pointer: true}
        pools:
          type: array
          minItems: 1
          maxItems: 64
          items: {$ref: "#/components/schemas/PoolEntry"}
          description: For the `client` role, the pools that the token may use, sorted by name.
          x-go-type-skip-optional-pointer: true
        user: {type: string, minLength: 1, maxLength: 254, description: "For the `client` role, the only user that the token can act for. If omitted, it can act for any user.", x-go-type-skip-optional-pointer: true}
        groups:
          type: array
          minItems: 1
          maxItems: 64
          items: {$ref: "#/components/schemas/NameOfGroup"}
          description: For the `client` role, the groups that all of the token's requests belong to (rule W2).
          x-go-type-skip-optional-pointer: true
        sells_to:
          type: array
          minItems: 1
          maxItems: 50
          items: {$ref: "#/components/schemas/Line"}
          description: For a shop, the only customers that the token can sell to, read and suspend. They need not exist yet.
          x-go-type-skip-optional-pointer: true
        names: {type: boolean, description: "If true, the token may see real names in reports instead of pseudonyms.", x-go-type-skip-optional-pointer: true}
        max_leases: {type: integer, format: uint64, minimum: 0, maximum: 1000000000, description: "For the `client` role, the maximum number of concurrent leases. 0 means no limit. Defaults to 250,000."}
        max_tickets: {type: integer, format: uint64, minimum: 0, maximum: 1000000000, description: "For the `client` role, the maximum number of concurrent tickets. 0 means no limit. Defaults to 25,000."}
        max_head_start: {type: integer, format: uint32, minimum: 1, maximum: 2592000, description: "For the `client` role, the highest priority (`head_start`) that the token may request, in seconds. It applies even if a pool's own maximum is lower (rule Q8).", x-go-type-skip-optional-pointer: true}
        reports_faults: {type: boolean, description: "For the `client` role, lets a job take its own shared resource out of service (rule V15).", x-go-type-skip-optional-pointer: true}
        expires: {type: string, format: date-time, minLength: 20, maxLength: 35, description: "When the token expires. By default, it never does."}
        id: {type: integer, format: uint64, minimum: 1, maximum: 9007199254740991, description: "The token to change. Without an id, the cluster chooses among the unlisted tokens (rule G3).", x-go-type-skip-optional-pointer: true}
        recreate: {type: boolean, description: Creates the token even if one of its name was revoked (rule G3)., x-go-type-skip-optional-pointer: true}
    WebhookConfiguration:
      type: object
      additionalProperties: false
      required: [name]
      properties:
        name: {$ref: "#/components/schemas/Name"}
        kinds:
          description: The kinds of notification that the webhook receives. By default, it receives all kinds.
          type: array
          maxItems: 64
          items: {type: string, minLength: 1, maxLength: 64, pattern: "^[a-z_]+$"}
          x-go-type-skip-optional-pointer: true
        url: {type: string, minLength: 9, maxLength: 1000, description: "The URL, which a response never has. An existing webhook needs none.", x-go-type-skip-optional-pointer: true}
    ObjectName:
      type: object
      additionalProperties: false
      description: An object of the configuration.
      required: [kind]
      properties:
        kind: {type: string, minLength: 1, maxLength: 8, pattern: "^[a-z]+$", description: "`settings`, `price`, `group`, `quota`, `pool`, `instance`, `token` or `webhook`."}
        name: {type: string, minLength: 1, maxLength: 254, description: "Its name. A quota is named by its site, and a price by its product.", x-go-type-skip-optional-pointer: true}
        contract: {type: string, minLength: 1, maxLength: 129, description: The contract of a quota or an instance., x-go-type-skip-optional-pointer: true}
        vendor: {type: string, minLength: 1, maxLength: 64, description: The vendor of a price., x-go-type-skip-optional-pointer: true}
        id: {type: integer, format: uint64, minimum: 1, maximum: 9007199254740991, description: The id of an existing token., x-go-type-skip-optional-pointer: true}
    ConfigurationChange:
      type: object
      additionalProperties: false
      required: [define]
      properties:
        define: {$ref: "#/components/schemas/Configuration"}
        unlisted:
          type: array
          maxItems: 10000
          items: {$ref: "#/components/schemas/ObjectName"}
          description: The objects that only the cluster has. Any that `define` has too are ignored.
          x-go-type-skip-optional-pointer: true
        prune: {type: boolean, description: "Deletes the unlisted objects and resets what is `kept`, instead of only reporting them (rules G2, G6).", x-go-type-skip-optional-pointer: true}
        inactive: {type: boolean, description: "Activates only the pools that have `active`, so that new pools are inactive (rule G6).", x-go-type-skip-optional-pointer: true}
        delete_history: {type: boolean, description: Confirms settings that delete history at once (rule R3)., x-go-type-skip-optional-pointer: true}
        sequence: {type: integer, format: uint64, minimum: 1, maximum: 9007199254740991, description: A rising number. The request is rejected if its source has applied a higher one (rule G5)., x-go-type-skip-optional-pointer: true}
        source: {type: string, minLength: 1, maxLength: 64, pattern: "^[A-Za-z0-9][A-Za-z0-9._-]*$", description: "What `sequence` counts for, such as a repository. The default is `default`.", x-go-type-skip-optional-pointer: true}
        path: {type: string, minLength: 1, maxLength: 254, description: "The source's file or directory that the request comes from, such as `sites/lyon`, or `.` for all of it. Only the numbers of paths that overlap are compared.", x-go-type-skip-optional-pointer: true}
        reset_source: {type: string, minLength: 1, maxLength: 254, description: "A source whose number is forgotten first. Write that of a site's operators as SITE/NAME.", x-go-type-skip-optional-pointer: true}
      example:
        define:
          groups:
            managers:
              users: [ann]
    ObjectChange:
      type: object
      additionalProperties: false
      required: [object, position, action]
      properties:
        object: {$ref: "#/components/schemas/ObjectName"}
        position: {type: integer, format: uint32, minimum: 1, description: "Its place in its list of the request, from 1."}
        action: {type: string, description: "`create`, `update` or `delete`. Nothing changes for `keep`, which is an unlisted object without `prune` or one that differs only in `kept`, nor for a token that is not created because it has been `revoked` or has `expired`."}
        fields:
          type: array
          items: {$ref: "#/components/schemas/AuditChange"}
          description: The changed fields, as the audit trail has them.
          x-go-type-skip-optional-pointer: true
        kept:
          type: array
          items: {$ref: "#/components/schemas/AuditChange"}
          description: The fields that the definition doesn't mention, and that only `prune` would change (rule G6).
          x-go-type-skip-optional-pointer: true
        fields_omitted: {type: integer, format: uint64, minimum: 1, description: How many further members a group has gained or lost., x-go-type-skip-optional-pointer: true}
        secret: {type: string, description: "A new token, or an instance's new license key. A dry run has none.", x-go-type-skip-optional-pointer: true}
        pool: {$ref: "#/components/schemas/PoolChange"}
        last_used: {type: string, format: date-time, description: "For an unlisted pool, the start of the last hour in which it had a seat in use, if any is on record."}
        hand_changes:
          type: array
          items: {$ref: "#/components/schemas/HandChange"}
          description: The first and the latest few changes since the object was last set from files (rule G4).
          x-go-type-skip-optional-pointer: true
        warnings:
          type: array
          items: {type: string}
          description: Effects that may not be intended. Only in the response to a change, or to its dry run.
          x-go-type-skip-optional-pointer: true
    HandChange:
      type: object
      additionalProperties: false
      required: [time]
      properties:
        time: {type: string, format: date-time}
        by: {type: string, description: "The person or the token, if you may read the audit trail.", x-go-type-skip-optional-pointer: true}
    FormerName:
      type: object
      additionalProperties: false
      description: A name in a definition whose owner was renamed or erased. The cluster has replaced it (rule R10).
      required: [object, position, name, warning]
      properties:
        object: {$ref: "#/components/schemas/ObjectName"}
        position: {type: integer, format: uint32, minimum: 1, description: "Its place in its list of the request, from 1."}
        name: {type: string, description: "The name in lower case, or a note that contains an erased name."}
        new_name: {type: string, description: "The person's present name. Omitted if they were erased.", x-go-type-skip-optional-pointer: true}
        warning: {type: string, description: The entry of `warnings` that is about this name.}
    ConfigurationResult:
      type: object
      additionalProperties: false
      required: [changes]
      properties:
        changes:
          type: array
          items: {$ref: "#/components/schemas/ObjectChange"}
          description: The objects that differed, in the order of the changes.
        former_names:
          type: array
          items: {$ref: "#/components/schemas/FormerName"}
          x-go-type-skip-optional-pointer: true
        recorded: {type: integer, format: uint64, minimum: 1, description: "How many objects are newly recorded as set from files, plus 1 for each change of a source's number.", x-go-type-skip-optional-pointer: true}
        warnings:
          type: array
          items: {type: string}
          description: Effects that may not be intended. Only in the response to a change, or to its dry run.
          x-go-type-skip-optional-pointer: true
      example:
        changes:
          - object: {kind: pool, name: design}
            position: 1
            action: update
            fields:
              - {field: size, before: "5", after: "8"}
    ShareChange:
      type: object
      additionalProperties: false
      description: A site's quota, as the maximum number of named users in each area and of seats of each product.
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
      description: A site's quota for one area or product.
      required: [of, name, share, taken]
      properties:
        of: {type: string, description: "What the quota applies to: `area` or `product`."}
        name: {type: string, description: The name of the area or product.}
        share: {type: integer, format: uint64, minimum: 0, description: The quota.}
        taken: {type: integer, format: uint64, minimum: 0, description: How much of the quota the site is using.}
      example: {of: product, name: cad, share: 20, taken: 12}
    Share:
      type: object
      additionalProperties: false
      description: A site's quota of a contract.
      required: [contract, site, lines]
      properties:
        contract: {type: string}
        site: {type: string}
        lines:
          type: array
          items: {$ref: "#/components/schemas/ShareLine"}
        revision: {$ref: "#/components/schemas/Revision"}
        warnings:
          type: array
          items: {type: string}
          description: Effects that may not be intended. Only in the response to a change, or to its dry run.
          x-go-type-skip-optional-pointer: true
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
        document: {description: "The signed contract as `licet vendor sign` writes it, including its binding to this cluster if it has one.", type: string, minLength: 1, maxLength: 2097152}
      example: {document: licet-contract-v1.9f86d081884c7d65.eyJpZCI6ImFjbWUtMjAyNiJ9.c2lnbmF0dXJl}
    ContractArea:
      type: object
      additionalProperties: false
      description: The named users that a contract grants in one area.
      required: [max, allocated, free, over]
      properties:
        max: {$ref: "#/components/schemas/Count"}
        overdraft: {type: integer, format: uint64, minimum: 0, description: "The number of users who may be active beyond `max`, and whom the vendor bills later (rule I15).", x-go-type-skip-optional-pointer: true}
        allocated: {type: integer, format: uint64, minimum: 0, description: The total that is allocated to instances. Contracts that add up each show their part of it.}
        free: {$ref: "#/components/schemas/Count"}
        over: {type: integer, format: uint64, minimum: 0, description: The amount by which `allocated` exceeds `max` (rule C4).}
    Model:
      description: "How a product's seats are counted. `floating`: concurrent seats. `mono`: project tokens for one user at a time. `team`: project tokens for any number of users. `counted`: uses in place of seats."
      type: string
      enum: [floating, mono, team, counted]
    Product:
      type: object
      additionalProperties: false
      description: A product of a contract, with its allocation and current usage.
      required: [quantity, overdraft, promised, used, over, overdrawn]
      properties:
        model:
          type: string
          enum: [floating, mono, team, counted]
          description: How the product's seats are counted. Omitted if pools still have the product but the contract no longer does.
          x-go-type-skip-optional-pointer: true
        quantity: {$ref: "#/components/schemas/Count"}
        overdraft: {$ref: "#/components/schemas/Count"}
        promised: {type: integer, format: uint64, minimum: 0, description: The seats that are allocated to pools (rule P1).}
        used: {type: integer, format: uint64, minimum: 0, description: The seats in use across all pools.}
        over: {type: integer, format: uint64, minimum: 0, description: The amount by which `promised` exceeds `quantity` (rule C4).}
        overdrawn: {type: integer, format: uint64, minimum: 0, description: The amount by which `used` exceeds `quantity` (rule P7).}
        moves_used: {type: integer, format: uint64, minimum: 0, description: "Only in a customer's `details`: the moves of the last 12 calendar months (rule C8).", x-go-type-skip-optional-pointer: true}
        updates_until: {type: string, format: date-time, description: The contract covers only program versions that were released before this time (rule C7). Omitted if it covers all versions.}
        extra:
          type: array
          items: {$ref: "#/components/schemas/ExtraSeats"}
          description: Additional seats for a limited period. `quantity` includes the ones that are valid now.
        terms: {$ref: "#/components/schemas/Terms"}
        uses: {$ref: "#/components/schemas/Allowance"}
        balance: {$ref: "#/components/schemas/UseBalance"}
    Allowance:
      type: object
      additionalProperties: false
      description: The uses that a contract grants of a counted product, apart from those of its orders (rule X1).
      required: [quantity, overdraft]
      properties:
        quantity: {$ref: "#/components/schemas/Count"}
        overdraft: {$ref: "#/components/schemas/Count"}
        every: {type: string, description: "`month` if the uses return each month.", x-go-type-skip-optional-pointer: true}
        unsettled: {type: string, description: "`spent` if a reservation that is never settled costs all its uses.", x-go-type-skip-optional-pointer: true}
    Terms:
      type: object
      additionalProperties: false
      description: The license terms that the vendor has set for a product (rule C8).
      properties:
        seat: {type: string, description: "What counts as one seat: `person_machine`, `person` or `machine`. Omitted if each session counts as a seat.", x-go-type-skip-optional-pointer: true}
        sessions: {type: integer, format: uint32, minimum: 1, description: The maximum number of sessions that can share one seat., x-go-type-skip-optional-pointer: true}
        uses: {type: string, description: The product whose units a seat costs., x-go-type-skip-optional-pointer: true}
        cost: {type: integer, format: uint64, minimum: 1, description: The number of units that a seat costs., x-go-type-skip-optional-pointer: true}
        idle_minutes: {type: integer, format: uint32, minimum: 1, description: "The shortest idle time, in minutes, after which a pool may reclaim a seat.", x-go-type-skip-optional-pointer: true}
        borrow_days: {type: integer, format: uint32, minimum: 0, description: The maximum number of days for which a seat can be borrowed. 0 forbids borrowing. Omitted if the vendor sets no limit.}
        early_return: {type: boolean, description: "If `borrow_days` is set, whether a borrowed seat can be returned early.", x-go-type-skip-optional-pointer: true}
        moves: {type: integer, format: uint32, minimum: 0, description: "The number of borrowed seats that can be moved, returned early or revoked within 12 calendar months. If this is set, every borrowed seat is locked to its machine."}
        values:
          type: object
          additionalProperties: {type: string}
          description: Custom values, which the program receives with its seat.
          x-go-type-skip-optional-pointer: true
    ExtraSeats:
      type: object
      additionalProperties: false
      description: Additional seats of a product for a limited period.
      required: [quantity, start, expiry]
      properties:
        quantity: {$ref: "#/components/schemas/Count"}
        start: {type: string, format: date-time}
        expiry: {type: string, format: date-time}
    UserWarning:
      type: object
      additionalProperties: false
      description: A problem with the named users of an area.
      required: [area]
      properties:
        area: {$ref: "#/components/schemas/Name"}
        shrinks: {$ref: "#/components/schemas/AreaShrinking"}
        unallocated: {type: integer, format: uint64, minimum: 1, description: The purchased licenses that an administrator has yet to allocate to an instance., x-go-type-skip-optional-pointer: true}
    Shortfall:
      type: object
      additionalProperties: false
      description: A product of which a customer has bought more than all their pools together can grant.
      required: [product, bought, usable, cause]
      properties:
        product: {$ref: "#/components/schemas/Name"}
        bought: {type: integer, format: uint64, minimum: 1, description: "The seats in the customer's current contracts, without trials and overdrafts."}
        usable: {type: integer, format: uint64, minimum: 0, description: How many of them the pools can grant.}
        units: {type: boolean, description: True if the numbers count units., x-go-type-skip-optional-pointer: true}
        cause: {type: string, description: "The first thing to change: `no_pool` if no pool takes the product from this contract; `inactive`, `expired`, `cap` or `size` for that property of the pool; `supply` if a quota or other pools limit a following pool; or `fixed` if an operator has fixed the size or the expiry. Later versions may add other values."}
        pool: {type: string, description: The pool that `cause` is about., x-go-type-skip-optional-pointer: true}
        pools: {type: integer, format: uint64, minimum: 2, description: "How many pools have this cause, if several do. `pool` is then the one with the fewest free seats.", x-go-type-skip-optional-pointer: true}
    Contract:
      type: object
      additionalProperties: false
      description: A contract, with its current allocation and usage.
      required: [id, revision, customer, email, start, expiry, grace_days, ends, ended, over_allocated, areas, products, vendor_key, vendor_key_revoked]
      properties:
        id: {$ref: "#/components/schemas/ContractName"}
        vendor: {type: string, description: The name of the vendor. Omitted if the cluster has only its unnamed first vendor., x-go-type-skip-optional-pointer: true}
        revision: {type: integer, format: uint64, minimum: 1}
        customer: {type: string}
        customer_id: {type: string, description: "The id of the contract's customer, if the cluster hosts it.", x-go-type-skip-optional-pointer: true}
        sold_to: {type: string, description: "The current name of that customer. Only the vendor's staff and shops get it.", x-go-type-skip-optional-pointer: true}
        email: {type: string, description: "The contract's contact address."}
        start: {type: string, format: date-time}
        expiry: {type: string, format: date-time}
        grace_days: {type: integer, format: uint32, minimum: 0, maximum: 3650, description: "The grace period: the number of days for which everything keeps working after `expiry`."}
        ends: {type: string, format: date-time, description: "When the grace period is over, and all instances and pools stop working (rule C5)."}
        ended: {type: boolean, description: True if the contract has expired and its grace period is over (rule C5).}
        application: {type: string, description: "The application that the named users are for, if the vendor has named it.", x-go-type-skip-optional-pointer: true}
        values:
          type: object
          additionalProperties: {type: string}
          description: Custom values, which that application receives with its offline permit (rule I11).
          x-go-type-skip-optional-pointer: true
        adds_up_with:
          type: array
          items: {$ref: "#/components/schemas/ContractName"}
          description: The other contracts whose named users add up with this one's, for the same instances (rule I8).
          x-go-type-skip-optional-pointer: true
        replaced: {type: boolean, description: "True if the contract needs no renewal, because other contracts take over all that it grants, or because it is a hosted customer's trial that a purchase has followed.", x-go-type-skip-optional-pointer: true}
        renewal_due: {type: string, format: date-time, description: "The expiry after the pending revisions that follow without a gap, except refunds (rule C11)."}
        user_warnings:
          type: array
          items: {$ref: "#/components/schemas/UserWarning"}
          description: Named users who will soon lose their licenses, and purchased licenses that no instance has. Only in lists, where one of the contracts that add up has them, and in the response to loading a contract.
          x-go-type-skip-optional-pointer: true
        customer_differs_from:
          type: array
          items: {$ref: "#/components/schemas/ContractName"}
          description: If no instance can use this contract's named users yet, the contracts that would add up with it if they had the same `customer`. Omitted in lists, and for hosted customers.
          x-go-type-skip-optional-pointer: true
        separate_from:
          type: array
          items: {$ref: "#/components/schemas/ContractName"}
          description: If no instance can use this contract's named users yet, the contracts whose instances could if the vendor gave both the same `application`. Omitted in lists.
          x-go-type-skip-optional-pointer: true
        trial_days: {type: integer, format: uint32, minimum: 1, maximum: 3650, description: "For a trial, the number of days that it lasts from when the cluster first imported it.", x-go-type-skip-optional-pointer: true}
        waits: {type: boolean, description: "True if this revision hasn't started yet. Until it does, the current revision stays active, if there is one (rule C3).", x-go-type-skip-optional-pointer: true}
        next: {$ref: "#/components/schemas/NextRevision"}
        later:
          type: array
          items: {$ref: "#/components/schemas/NextRevision"}
          description: The pending revisions that follow `next`, sorted by start date.
          x-go-type-skip-optional-pointer: true
        dropped:
          type: array
          items: {type: integer, format: uint64, minimum: 1}
          description: The pending or running renewals that this revision replaced. Only returned by an import.
          x-go-type-skip-optional-pointer: true
        losses:
          type: array
          items: {$ref: "#/components/schemas/PoolLoss"}
          description: The capacity that pools would lose with this revision, for the pools that you may list. Only returned by the dry run of an import.
          x-go-type-skip-optional-pointer: true
        must_remove:
          type: object
          additionalProperties: {type: integer, format: uint64, minimum: 1}
          description: The number of active named users beyond what the contracts grant once this revision starts, by area. Only returned by the dry run of an import, if you may list instances.
          x-go-type-skip-optional-pointer: true
        shortfalls:
          type: array
          items: {$ref: "#/components/schemas/Shortfall"}
          description: The purchased seats that no pool can grant. Each product appears under only one of the customer's contracts. Only returned in the list of contracts, if you may list pools.
          x-go-type-skip-optional-pointer: true
        over_allocated: {type: boolean, description: "True if more named users or seats are allocated than the contract grants, in any area or product (rule C4)."}
        areas:
          type: object
          additionalProperties: {$ref: "#/components/schemas/ContractArea"}
          description: All areas that are granted or allocated, by area name.
        products:
          type: object
          additionalProperties: {$ref: "#/components/schemas/Product"}
          description: The contract's products, by product name.
        vendor_key: {type: string, description: The id of the vendor key that signed the contract.}
        vendor_key_revoked: {type: boolean, description: True if that key has been revoked. The contract stays valid.}
        cluster_key: {type: string, description: "The id of the cluster key that the vendor bound the contract to (rule C6). Omitted if the contract isn't bound to a cluster.", x-go-type-skip-optional-pointer: true}
        unproven: {type: boolean, description: "True if the cluster can't prove that it holds `cluster_key` or one of its successors. Programs that require a proof then reject the contract's seats.", x-go-type-skip-optional-pointer: true}
        document: {type: string, description: The signed contract. Omitted in lists., x-go-type-skip-optional-pointer: true}
        references:
          type: array
          items: {type: string}
          description: The references of the contract's last 250 orders that had one. Only returned with a customer's contracts.
          x-go-type-skip-optional-pointer: true
        orders:
          type: array
          items: {$ref: "#/components/schemas/SignedOrder"}
          description: The orders of a contract that a sale has written, in the sequence of their arrival. Omitted in lists.
          x-go-type-skip-optional-pointer: true
        purchases:
          type: array
          items: {$ref: "#/components/schemas/Purchase"}
          description: The `purchase` of each order, until a sale signs the contract's `orders`. Only returned with a customer's contracts.
          x-go-type-skip-optional-pointer: true
        highest_revision: {type: integer, format: uint64, minimum: 1, description: "The number that the next revision must exceed. Only returned with a customer's contracts.", x-go-type-skip-optional-pointer: true}
        read_only: {type: boolean, description: "True if you are a shop that hasn't sold this contract, and can't revise it. Only returned with a customer's contracts.", x-go-type-skip-optional-pointer: true}
        warnings:
          type: array
          items: {type: string}
          description: Effects that may not be intended. Only in the response to a change, or to its dry run.
          x-go-type-skip-optional-pointer: true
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
      description: The signed usage report of a contract for one month.
      required: [contract, from, until, products, document]
      properties:
        contract: {$ref: "#/components/schemas/ContractName"}
        from: {type: string, format: date-time, description: "The start of the month, or the time when the cluster began recording usage if that is later."}
        until: {type: string, format: date-time, description: "The end of the month, or the current time if the month isn't over."}
        products:
          type: object
          additionalProperties: {$ref: "#/components/schemas/PeakUsage"}
          description: The usage of each product, by product name.
        set_back: {type: string, format: date-time, description: "Set if the cluster's time was set back, or if a client detected that the cluster was restarted from an older copy of its data. The report may then be missing some usage."}
        clock_setbacks:
          type: array
          items: {$ref: "#/components/schemas/ClockSetback"}
          description: The clock setbacks that affect this month. The signed document contains only `set_back`.
          x-go-type-skip-optional-pointer: true
        detailed_from: {type: string, format: date-time, description: The time from which `seat_seconds` and `areas` were recorded. All three are omitted for months before the cluster began recording them.}
        areas:
          type: object
          additionalProperties: {$ref: "#/components/schemas/PeakUsage"}
          description: The active named users in each area, across all instances.
          x-go-type-skip-optional-pointer: true
        uses:
          type: object
          additionalProperties: {$ref: "#/components/schemas/MonthOfUses"}
          description: The uses of each counted product, by product name.
          x-go-type-skip-optional-pointer: true
        uses_may_be_low: {type: boolean, description: "True if the cluster was rebuilt or recovered, so that `uses` may be too low (rule X5).", x-go-type-skip-optional-pointer: true}
        document: {type: string, description: "The peak usage of each product, signed by the cluster. Every version of licet can verify this document."}
        full_document: {type: string, description: The same report with seat hours and named users added. Send it to the vendor together with `document` and `proof`., x-go-type-skip-optional-pointer: true}
        proof: {type: string, description: "The signed documents that link the report to the vendor's key (rule C6). Omitted if the contract isn't bound to a cluster.", x-go-type-skip-optional-pointer: true}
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
      description: The usage of one product or area during a month.
      required: [peak, overdraft]
      properties:
        peak: {type: integer, format: uint64, minimum: 0, description: "The peak number of concurrent seats, or of active named users in an area."}
        overdraft: {type: integer, format: uint64, minimum: 0, description: "The largest amount by which usage exceeded the contract's quantity, up to the overdraft that the contract allowed."}
        excess: {type: integer, format: uint64, minimum: 0, description: "How far usage went beyond that overdraft too, by an application's own count or after a reduction. Omitted if 0.", x-go-type-skip-optional-pointer: true}
        seat_seconds: {type: integer, format: uint64, minimum: 0, description: "The total time for which seats were in use, in seconds. 3,600 is one seat hour. Omitted if 0.", x-go-type-skip-optional-pointer: true}
        peak_units: {type: integer, format: uint64, minimum: 0, description: "The peak number of units that the product's seats used at once (rule U2). Omitted if 0.", x-go-type-skip-optional-pointer: true}
        unit_seconds: {type: integer, format: uint64, minimum: 0, description: "The total time for which those units were in use, in seconds. Omitted if 0.", x-go-type-skip-optional-pointer: true}
        early_returns: {type: integer, format: uint64, minimum: 0, description: The number of borrowed seats that were returned before their tokens expired. Omitted if 0., x-go-type-skip-optional-pointer: true}
        freed_dark: {type: integer, format: uint64, minimum: 0, description: The number of seats that were freed because an operator marked their site as down (rule S5). Omitted if 0., x-go-type-skip-optional-pointer: true}
        returned_seconds: {type: integer, format: uint64, minimum: 0, description: "The total time that was left on borrowed seats that were returned early, in seconds. Copies of their tokens keep working for that time. Omitted if 0.", x-go-type-skip-optional-pointer: true}
    NextRevision:
      type: object
      additionalProperties: false
      description: A pending contract revision, which becomes active on its start date (rule C3).
      required: [revision, start, expiry, ends]
      properties:
        revision: {type: integer, format: uint64, minimum: 1}
        start: {type: string, format: date-time}
        expiry: {type: string, format: date-time}
        ends: {type: string, format: date-time}
    EndingList:
      type: object
      additionalProperties: false
      required: [endings]
      properties:
        endings:
          type: array
          items: {$ref: "#/components/schemas/Ending"}
    Ending:
      type: object
      additionalProperties: false
      description: Something that expires, or that will grant less.
      required: [kind, name, expiry, ends]
      properties:
        kind:
          type: string
          enum: [contract, updates, pool, server, token]
          x-go-type: string
          description: "`contract`: a contract grants less, or nothing. `updates`: a contract stops covering new releases. `pool`: a pool reaches its `valid_until`. `server`: licenses of a monitored server expire. `token`: an API token expires."
        name: {type: string, description: "The name of the contract, pool, server or token."}
        customer: {type: string, description: The hosted customer to whom it belongs., x-go-type-skip-optional-pointer: true}
        expiry: {type: string, format: date-time}
        ends: {type: string, format: date-time, description: "When it takes effect, after any grace period."}
        replaced: {type: boolean, description: "True if other contracts take over, so that nobody is affected.", x-go-type-skip-optional-pointer: true}
        losses:
          type: array
          items: {$ref: "#/components/schemas/EndingLoss"}
          x-go-type-skip-optional-pointer: true
        pools:
          type: array
          items: {type: string}
          description: The pools that are affected.
          x-go-type-skip-optional-pointer: true
        instances:
          type: array
          items: {type: string}
          description: The instances that are affected.
          x-go-type-skip-optional-pointer: true
        named_users: {type: integer, format: uint64, minimum: 1, description: The active named users that those instances have in the affected areas., x-go-type-skip-optional-pointer: true}
        users:
          type: array
          items: {type: string}
          description: The users who have affected seats now, or the user of a token.
          x-go-type-skip-optional-pointer: true
    EndingLoss:
      type: object
      additionalProperties: false
      description: What an ending does to one product or area. For `updates`, it has only the product.
      properties:
        product: {type: string, x-go-type-skip-optional-pointer: true}
        area: {type: string, x-go-type-skip-optional-pointer: true}
        from: {type: integer, format: uint64, minimum: 1, description: "The seats, units or named users until then.", x-go-type-skip-optional-pointer: true}
        lost: {type: integer, format: uint64, minimum: 1, description: How many of them end., x-go-type-skip-optional-pointer: true}
    ContractList:
      type: object
      additionalProperties: false
      required: [contracts]
      properties:
        contracts:
          type: array
          items: {$ref: "#/components/schemas/Contract"}
        next: {type: string, description: The value of `after` for the next page. Omitted on the last page., x-go-type-skip-optional-pointer: true}
    CustomerOrder:
      type: object
      additionalProperties: false
      required: [document]
      properties:
        document: {description: "The signed contract as `licet vendor sign` writes it, including its binding to this cluster if it has one.", type: string, minLength: 1, maxLength: 2097152}
        existing: {type: boolean, description: "Set to true if the contract is an additional purchase by an existing customer with the same name. Otherwise, such a contract is rejected.", x-go-type-skip-optional-pointer: true}
        pool: {type: string, minLength: 1, maxLength: 64, pattern: "^[A-Za-z0-9][A-Za-z0-9._-]*$", description: "The pool that gets the seats, which licet creates if necessary. By default, a further order goes to the pool that the customer already has, and a new pool is named after the contract's id.", x-go-type-skip-optional-pointer: true}
        size: {type: integer, format: uint64, minimum: 1, maximum: 1000000000, description: "The size of the pool, or the seats that a further contract adds to it. Defaults to all seats that the contract grants.", x-go-type-skip-optional-pointer: true}
        valid_until: {type: string, format: date-time, minLength: 20, maxLength: 35, description: "When the pool expires. By default, a new pool expires with the contract."}
        reference: {type: string, minLength: 1, maxLength: 254, description: "Your reference for this order. The contract lists it under `references`, so that you can recognise a repeat before you sign another revision.", x-go-type-skip-optional-pointer: true}
        prepared_from: {type: integer, format: uint64, minimum: 1, maximum: 9007199254740991, description: "The `revision` of the customer's contracts that you have read. If they have changed since, the order fails with `order_overtaken`.", x-go-type-skip-optional-pointer: true}
        purchase: {$ref: "#/components/schemas/Purchase"}
        refund: {type: boolean, description: "If true, the order creates no token, and doesn't bring back a removed customer.", x-go-type-skip-optional-pointer: true}
        license_key: {type: boolean, description: "If true, a new token `desktops` comes with a license key.", x-go-type-skip-optional-pointer: true}
        fixed: {type: boolean, description: "If true, only operators may change the pool's size and expiry (rule M5).", x-go-type-skip-optional-pointer: true}
        person: {type: string, minLength: 1, maxLength: 254, description: "The company account of the customer's first administrator. They then sign in with that account instead of a secret token.", x-go-type-skip-optional-pointer: true}
      example: {document: licet-contract-v1.9f86d081884c7d65.eyJpZCI6ImFjbWUtMjAyNiJ9.c2lnbmF0dXJl, fixed: true}
    SignedOrder:
      type: object
      additionalProperties: false
      description: What one payment, or one change by hand, has bought (rule M14).
      required: [product, placed, start, state]
      properties:
        reference: {type: string, minLength: 1, maxLength: 254, description: "Your reference for this order. The contract lists it under `references`, so that you can recognise a repeat before you sign another revision.", x-go-type-skip-optional-pointer: true}
        product: {$ref: "#/components/schemas/Name"}
        placed: {type: string, format: date-time, description: When the order arrived.}
        start: {type: string, format: date-time, description: When its period starts.}
        end: {type: string, format: date-time, description: When its period ends. Omitted if it lasts as long as the license.}
        seats: {type: integer, format: uint64, minimum: 0, description: "The total of seats for its period, if it states one.", x-go-type-skip-optional-pointer: true}
        added_seats: {type: integer, format: uint64, minimum: 0, description: The seats that it adds to the total., x-go-type-skip-optional-pointer: true}
        added_uses: {type: integer, format: uint64, minimum: 0, description: The uses that it adds to a counted product., x-go-type-skip-optional-pointer: true}
        spent_uses: {type: integer, format: uint64, minimum: 0, description: "How many of them were spent, which no refund takes back.", x-go-type-skip-optional-pointer: true}
        reserved_uses: {type: integer, format: uint64, minimum: 0, description: "How many of them are reserved, and can still be settled.", x-go-type-skip-optional-pointer: true}
        values:
          type: object
          additionalProperties: {type: string}
          description: The custom values that it sets. An empty one is removed.
          x-go-type-skip-optional-pointer: true
        trial: {type: boolean, description: "If true, the order began or extended a trial.", x-go-type-skip-optional-pointer: true}
        state:
          type: string
          enum: [paid, withheld, refunded]
          description: Only a `paid` order counts.
      example: {reference: pay-2, product: cad, placed: "2027-01-31T09:00:00Z", start: "2027-02-01T00:00:00Z", end: "2027-03-01T00:00:00Z", seats: 2, state: paid}
    Purchase:
      type: object
      additionalProperties: false
      description: What an order has added to a contract without signed orders (rule M14). It is unsigned, so it only limits what `licet customer add --refund` takes away. In an order, it has the order's `reference`.
      properties:
        reference: {type: string, minLength: 1, maxLength: 254, description: "Your reference for this order. The contract lists it under `references`, so that you can recognise a repeat before you sign another revision.", x-go-type-skip-optional-pointer: true}
        opens: {type: boolean, description: "If true, the order began the license, or began it afresh after a trial or a refund.", x-go-type-skip-optional-pointer: true}
        seats: {type: integer, format: uint64, minimum: 0, maximum: 1000000000, description: The seats that the order added., x-go-type-skip-optional-pointer: true}
        total_seats: {type: integer, format: uint64, minimum: 0, maximum: 1000000000, description: "The seats that a subscription's payment is for, including those that the license had before.", x-go-type-skip-optional-pointer: true}
        seconds: {type: integer, format: uint64, minimum: 0, maximum: 250271596800, description: The time that the order added., x-go-type-skip-optional-pointer: true}
        former_terms:
          type: array
          maxItems: 40
          items: {type: string, minLength: 1, maxLength: 300}
          description: "`NAME=VALUE` for each term that the order set, with the value from before."
          x-go-type-skip-optional-pointer: true
      example: {reference: pay-2, seconds: 31536000}
    CustomerSetup:
      type: object
      additionalProperties: false
      description: The result of setting up a customer. `administrator` is the token for signing in to the console, and `desktops` is the token for the connection file. Each is returned only if you created it with this contract document. An operator who has no expiry and is not limited to a shop also gets `desktops` if somebody else created it. `in_force` is the contract as the cluster has it after the order.
      required: [customer, contract, repeated, pools]
      properties:
        customer: {type: string, description: "The customer's id, which never changes."}
        name: {type: string, description: "The customer's current name.", x-go-type-skip-optional-pointer: true}
        state: {$ref: "#/components/schemas/CustomerState"}
        contract: {$ref: "#/components/schemas/ContractName"}
        repeated: {type: boolean, description: "True if an earlier request had already completed the setup, so this one changed nothing."}
        in_force: {$ref: "#/components/schemas/Contract"}
        pools:
          type: array
          items: {$ref: "#/components/schemas/Pool"}
          description: The pools of the contract.
        without_pool:
          type: array
          items: {$ref: "#/components/schemas/Name"}
          description: The contract's products that are in none of these pools.
          x-go-type-skip-optional-pointer: true
        new_products:
          type: array
          items: {$ref: "#/components/schemas/Name"}
          description: The order's products that no contract had before, which may be mistyped.
          x-go-type-skip-optional-pointer: true
        warnings:
          type: array
          items: {type: string}
          description: Sentences about what a person should look at, such as seats that no active pool can grant. Omitted if all is well.
          x-go-type-skip-optional-pointer: true
        administrator: {$ref: "#/components/schemas/Token"}
        desktops: {$ref: "#/components/schemas/Token"}
        connection_string: {type: string, description: "The connection of the customer's desktops as one line, which a buyer can paste into the application. It contains the token `desktops`, and is returned with it.", x-go-type-skip-optional-pointer: true}
      example:
        customer: Acme SA
        contract: acme-2026
        repeated: true
        pools: []
    Customer:
      type: object
      additionalProperties: false
      description: A hosted customer. The numbers cover the customer's active contracts, and units count as seats.
      required: [name, due, ended, contract, trial, seats, used, accounts, active, refusals]
      properties:
        id: {type: string, description: The customer name in its first contract. It never changes., x-go-type-skip-optional-pointer: true}
        name: {type: string}
        contact_address: {type: string, description: "The e-mail address that receives the customer's notifications.", x-go-type-skip-optional-pointer: true}
        state: {$ref: "#/components/schemas/CustomerState"}
        condition: {type: string, description: "The result of the checks in `details`: `ok`, `problem` if the customer can work in spite of one, `unlicensed` if no license is in force, or else `blocked`. Later versions may add other values. Omitted in responses to writes.", x-go-type-skip-optional-pointer: true}
        state_since: {type: string, format: date-time, description: "When the customer was last suspended, resumed or removed."}
        event_time: {type: string, format: date-time, description: The time of the latest event that set the state. licet ignores older events (rule M8).}
        event_ignored: {type: boolean, description: "True if this suspension or resumption changed nothing, because a later event had overtaken it.", x-go-type-skip-optional-pointer: true}
        vendor_contact: {type: string, description: Whom the users of a suspended customer are told to contact., x-go-type-skip-optional-pointer: true}
        recommend_fewer_seats: {type: boolean, description: "True if recommendations may suggest giving up the customer's seats.", x-go-type-skip-optional-pointer: true}
        login_domain: {type: string, description: "The e-mail domain of the customer's logins (rule W1).", x-go-type-skip-optional-pointer: true}
        shop: {type: string, description: "The name of the shop that has all of the customer's contracts, if one does (rule M10).", x-go-type-skip-optional-pointer: true}
        merged:
          type: array
          items: {type: string}
          description: "Further names: former e-mail addresses, and those of merged customers (rule M16)."
        warnings:
          type: array
          items: {type: string}
          description: After a change, sentences about its effects, such as the history that it deletes.
        details: {$ref: "#/components/schemas/CustomerDetails"}
        open_requests: {type: integer, format: uint64, minimum: 0, description: "The number of the customer's open license requests.", x-go-type-skip-optional-pointer: true}
        revision: {$ref: "#/components/schemas/Revision"}
        due: {type: string, format: date-time, description: "The next time that a contract expires, taking imported renewals into account, or that a pool reaches its `valid_until`. If `ended` is true, the last such time."}
        ended: {type: boolean, description: "True if everything has expired, including grace periods."}
        contract: {$ref: "#/components/schemas/ContractName"}
        products:
          type: array
          items: {type: string}
          description: The products of `contract`.
        pool: {type: string, description: "The pool that expires at `due`, if it expires before its contract.", x-go-type-skip-optional-pointer: true}
        lapsed: {type: boolean, description: "True if `pool` was sold for a limited time and has expired in the last 30 days, while the customer has other licenses. `due` is then in the past.", x-go-type-skip-optional-pointer: true}
        trial: {type: boolean, description: True if the contract that expires at `due` is a trial.}
        seats: {type: integer, format: uint64, minimum: 0, description: The seats that the contracts grant.}
        used: {type: integer, format: uint64, minimum: 0, description: The seats in use now.}
        accounts: {type: integer, format: uint64, minimum: 0, description: The named users that the contracts grant.}
        active: {type: integer, format: uint64, minimum: 0, description: The number of active named users.}
        refusals: {type: integer, format: uint64, minimum: 0, description: "The number of checkouts that the customer's pools denied in the last 30 days, as far back as the `usage_hours` and `usage_limit` settings keep usage."}
      example: {name: Acme SA, due: "2027-01-01T00:00:00Z", ended: false, contract: acme-2026, trial: false, seats: 10, used: 7, accounts: 0, active: 0, refusals: 3}
    CustomerDetails:
      type: object
      additionalProperties: false
      description: What a support desk needs to know about a customer. Only `GET /v1/customers/{customer}` returns it.
      required: [can_work, summary, problems, contracts, keys, leases, denials]
      properties:
        can_work: {type: boolean, description: "False if no license or no key works, or a computer without a seat would be denied again."}
        summary: {type: string, description: The same as a sentence.}
        problems:
          type: array
          items: {type: string}
          description: Sentences about what doesn't work, and why.
        contracts:
          type: array
          items: {$ref: "#/components/schemas/Contract"}
          description: All contracts, with their orders and the moves that were used.
        keys:
          type: array
          items: {$ref: "#/components/schemas/Token"}
          description: The client tokens, including revoked ones, if you may list tokens. `used` includes failed attempts.
        leases:
          type: array
          items: {$ref: "#/components/schemas/Lease"}
          description: The first 50 leases.
        denials:
          type: array
          items: {$ref: "#/components/schemas/Denial"}
          description: Up to 50 denials of the last 24 hours, newest first.
        more: {type: boolean, description: True if the customer has further leases or denials., x-go-type-skip-optional-pointer: true}
    CustomerContracts:
      type: object
      additionalProperties: false
      required: [customer, contracts]
      properties:
        customer: {type: string, description: "The customer's id. Empty if there is no such customer."}
        contact_address: {type: string, description: "The e-mail address that receives the customer's notifications.", x-go-type-skip-optional-pointer: true}
        contracts:
          type: array
          items: {$ref: "#/components/schemas/Contract"}
          description: All contracts, with their documents.
        revision: {type: integer, format: uint64, minimum: 1, maximum: 9007199254740991, description: Changes with each order of the customer. Send it in `prepared_from`., x-go-type-skip-optional-pointer: true}
        keeps_purchases: {type: boolean, description: "Always true: the cluster records the `purchase` of each order.", x-go-type-skip-optional-pointer: true}
      example:
        customer: Acme SA
        contracts: []
    CustomerState: {description: "`active`, `suspended` or `removed`. Later versions may add other values.", type: string, pattern: "^[a-z][a-z_]*$", x-go-type: string, x-go-type-skip-optional-pointer: true}
    CustomerUpdate:
      type: object
      additionalProperties: false
      description: The fields to change. Omitted fields stay as they are.
      properties:
        name: {type: string, minLength: 1, maxLength: 200, description: "The new name. Further contracts can have either this name or the customer's id as their customer. An e-mail address also becomes the contact address, unless you have set a different one."}
        contact_address: {type: string, maxLength: 254, pattern: "^([^@]+@[^@]+)?$", description: "The e-mail address for the customer's notifications. An empty string restores the addresses in its contracts."}
        recommend_fewer_seats: {type: boolean, description: "Whether recommendations may suggest giving up the customer's seats."}
        login_domain: {type: string, maxLength: 253, description: "The e-mail domain of the customer's logins (rule W1). An empty string removes it."}
        shop: {type: string, maxLength: 64, description: "The name of a shop's token. That shop gets all of the customer's present contracts, as if it had sold them. An empty string takes them from all shops."}
        merge: {type: string, minLength: 1, maxLength: 254, description: "Another private buyer, who is the same person. This customer gets their contracts, keys and names. You can't undo this (rule M16)."}
      example: {name: Acme Group}
    CustomerSuspension:
      type: object
      additionalProperties: false
      properties:
        contact: {type: string, minLength: 1, maxLength: 254, description: "Whom the customer's users should contact, such as an e-mail address or a web page. Defaults to the setting `operator_address`.", x-go-type-skip-optional-pointer: true}
        event_time: {type: string, format: date-time, maxLength: 40, description: "When the shop's event happened, such as a chargeback. It may be up to 5 minutes ahead of the cluster's time. If a suspension and a resumption have the same time, the resumption wins. A request without a time always takes effect."}
      example: {contact: billing@north.example}
    CustomerResumption:
      type: object
      additionalProperties: false
      properties:
        event_time: {type: string, format: date-time, maxLength: 40, description: "When the shop's event happened, such as a payment. It may be up to 5 minutes ahead of the cluster's time. If a suspension and a resumption have the same time, the resumption wins. A request without a time always takes effect."}
      example: {event_time: "2026-01-01T08:00:00Z"}
    CustomerRemoval:
      type: object
      additionalProperties: false
      required: [customer, name, tokens, pools, instances, groups, remains]
      properties:
        customer: {type: string, description: "The customer's id."}
        name: {type: string}
        tokens: {type: integer, format: uint64, minimum: 0, description: The number of tokens that were revoked.}
        pools:
          type: array
          items: {$ref: "#/components/schemas/Name"}
          description: The pools that were deleted.
        instances: {type: integer, format: uint64, minimum: 0, description: The number of instances that were deleted.}
        groups: {type: integer, format: uint64, minimum: 0, description: The number of groups that were deleted.}
        remains:
          type: array
          items: {$ref: "#/components/schemas/CustomerRemainder"}
      example:
        customer: Acme SA
        name: Acme SA
        tokens: 2
        pools: [acme]
        instances: 0
        groups: 1
        remains: []
    CustomerRemainder:
      type: object
      additionalProperties: false
      description: Something that remains of a removed customer.
      required: [kind, what, why]
      properties:
        kind: {type: string, description: "`pool`, `group`, `borrowed_seats`, `contracts` or `history`. Later versions may add other values."}
        what: {type: string, description: "What remains, in words."}
        why: {type: string, description: "Why it remains and for how long, in words."}
    CustomerExport:
      type: object
      additionalProperties: false
      required: [exported, customer, contracts, pools, groups, instances, tokens, leases, requests, usage]
      properties:
        exported: {type: string, format: date-time}
        customer: {$ref: "#/components/schemas/Customer"}
        contracts:
          type: array
          items: {$ref: "#/components/schemas/Contract"}
        pools:
          type: array
          items: {$ref: "#/components/schemas/Pool"}
        groups:
          type: array
          items: {$ref: "#/components/schemas/Group"}
        instances:
          type: array
          items: {$ref: "#/components/schemas/ExportedInstance"}
        tokens:
          type: array
          items: {$ref: "#/components/schemas/Token"}
        leases:
          type: array
          items: {$ref: "#/components/schemas/Lease"}
          description: The seats in use now.
        requests:
          type: array
          items: {$ref: "#/components/schemas/LicenseRequest"}
        usage: {type: object, additionalProperties: true, description: "The usage report by pool and day, for all the history that the node has."}
    ExportedInstance:
      type: object
      additionalProperties: false
      required: [instance, accounts]
      properties:
        instance: {$ref: "#/components/schemas/Instance"}
        accounts:
          type: array
          items: {$ref: "#/components/schemas/Account"}
    CustomerList:
      type: object
      additionalProperties: false
      required: [customers]
      properties:
        customers:
          type: array
          items: {$ref: "#/components/schemas/Customer"}
        next: {type: string, description: The value of `after` for the next page. Omitted on the last page., x-go-type-skip-optional-pointer: true}
    ScimUser:
      type: object
      additionalProperties: false
      description: A named user in SCIM format. licet doesn't store any other attributes that an identity provider sends.
      required: [schemas, id]
      properties:
        schemas:
          type: array
          items: {type: string}
        id: {type: string, x-go-name: ID, description: The id that licet assigned. It stays the same for as long as the user exists.}
        userName: {type: string, description: "The user's name in licet.", x-go-type-skip-optional-pointer: true}
        active: {type: boolean, description: "True if the user is enabled in this area, even if they are dormant or wait for a license (rules A9, A10)."}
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
        type: {type: string, description: "The type of the address, such as `work`.", x-go-type-skip-optional-pointer: true}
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
        lastModified: {type: string, format: date-time, description: When the user was last changed.}
        location: {type: string, description: "The user's path."}
    ScimUserList:
      type: object
      additionalProperties: false
      required: [schemas, totalResults, startIndex, itemsPerPage, Resources]
      properties:
        schemas:
          type: array
          items: {type: string}
        totalResults: {type: integer, minimum: 0, description: The total number of matching users.}
        startIndex: {type: integer, minimum: 1}
        itemsPerPage: {type: integer, minimum: 0, description: The number of users on this page.}
        Resources:
          type: array
          items: {$ref: "#/components/schemas/ScimUser"}
    ScimUserRequest:
      description: A user (RFC 7643, section 4.1). licet acts on `userName` and `active`, stores `name`, `emails`, `displayName` and `externalId`, and ignores all other attributes. If `active` is omitted, a new user is active and an existing user keeps their state. Attribute names are case-insensitive.
      x-go-type: map[string]any
      type: object
      additionalProperties: {nullable: true}
      required: [userName]
      properties:
        userName: {type: string, minLength: 1, maxLength: 254}
        active: {nullable: true, description: "Whether the user is active, as a boolean or as the string `true` or `false`. `null` is the same as omitting it."}
      example:
        schemas: ["urn:ietf:params:scim:schemas:core:2.0:User"]
        userName: ann@acme.example
        active: true
    ScimPatch:
      description: A list of operations on a user (RFC 7644, section 3.5.2). Either all of them are applied or none is.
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
              op: {type: string, maxLength: 16, description: "`add`, `replace` or `remove`, in any case."}
              path: {type: string, maxLength: 2048}
              value: {nullable: true, description: "The new value, or an object of attributes if there is no path."}
      example:
        schemas: ["urn:ietf:params:scim:api:messages:2.0:PatchOp"]
        Operations:
          - {op: replace, path: active, value: false}
    ScimDocument:
      description: A SCIM discovery document (RFC 7643, sections 5 to 7).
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
    NameOfGroup: {description: "The name of a group, up to 64 bytes. It may have spaces and accents, but no comma, semicolon or equals sign, and must not start with a slash. Names that differ only in case mean the same group (rule W2).", type: string, minLength: 1, maxLength: 64, pattern: "^[^,;=/ ][^,;=]*$", x-go-type: string}
    GroupEntries:
      description: A list of users or machines.
      type: array
      maxItems: 100000
      items: {$ref: "#/components/schemas/Line"}
      x-go-type: "[]string"
      x-go-type-skip-optional-pointer: true
    GroupMembers:
      type: object
      additionalProperties: false
      description: The users, machines and networks in a group, up to 100,000 in total (rule W1).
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
        name: {$ref: "#/components/schemas/NameOfGroup"}
        size: {type: integer, format: uint64, minimum: 0, description: The number of members.}
        pools:
          type: array
          items: {$ref: "#/components/schemas/Name"}
          description: The pools that refer to the group.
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
        next: {type: string, description: The value of `after` for the next page. Omitted on the last page., x-go-type-skip-optional-pointer: true}
      example:
        groups:
          - name: managers
            size: 1
            pools: [design]
    GroupChange:
      type: object
      additionalProperties: false
      description: The result of changing a group. Each list has at most 1,000 entries, and its `_total` field has the full count.
      required: [name, size, added_total, removed_total, tickets, tickets_total]
      properties:
        name: {$ref: "#/components/schemas/NameOfGroup"}
        size: {type: integer, format: uint64, minimum: 0, description: The number of members after the change.}
        added: {$ref: "#/components/schemas/GroupMembers"}
        added_total: {type: integer, format: uint64, minimum: 0}
        removed: {$ref: "#/components/schemas/GroupMembers"}
        removed_total: {type: integer, format: uint64, minimum: 0}
        tickets:
          type: array
          items: {type: integer, format: uint64, minimum: 1}
          description: The tickets that were dropped from the queue.
        tickets_total: {type: integer, format: uint64, minimum: 0}
        former_names:
          type: array
          items: {type: string}
          description: Describes the added users who have the name of a renamed or erased person (rule R10).
          x-go-type-skip-optional-pointer: true
        warnings:
          type: array
          items: {type: string}
          description: Effects that may not be intended. Only in the response to a change, or to its dry run.
          x-go-type-skip-optional-pointer: true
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
        site: {type: string, minLength: 1, maxLength: 64, pattern: "^[A-Za-z0-9][A-Za-z0-9._-]*$", description: "The site that the pool or instance belongs to. Site operators of this site may then manage it. By default, it belongs to no site, and a token that is limited to a site can't access it.", x-go-type-skip-optional-pointer: true}
        note: {type: string, minLength: 1, maxLength: 500, description: "A one-line note for administrators, up to 500 bytes. Empty by default.", x-go-type-skip-optional-pointer: true}
      example:
        contract: acme-2026
        name: bordeaux
        allocation: {primary: 15}
    InstanceChange:
      type: object
      additionalProperties: false
      description: Changes to an instance. Omitted fields stay as they are.
      minProperties: 1
      properties:
        allocation:
          allOf:
            - {$ref: "#/components/schemas/SomeQuantities"}
          x-go-type-skip-optional-pointer: true
        site: {type: string, maxLength: 64, minLength: 0, pattern: "^([A-Za-z0-9][A-Za-z0-9._-]*)?$", description: "The new site, whose site operators may then manage the instance. An empty string removes the site."}
        note: {type: string, maxLength: 500, minLength: 0, description: The new note. An empty string removes the note.}
      example:
        allocation: {primary: 10}
    InstanceState:
      description: "The state of an instance. `active`: it is activated and within its allocation. `over_allocation`: it has more active users than it may have. `not_activated`: it has never been activated. `ended`: the contract and its grace period have expired. `removed`: appears only in the response to a removal."
      type: string
      enum: [active, over_allocation, not_activated, ended, removed]
    InstanceArea:
      type: object
      additionalProperties: false
      description: The allocation and the named users of one area of an instance.
      required: [allocation, must_remove]
      properties:
        allocation: {$ref: "#/components/schemas/Count"}
        limit: {type: integer, format: uint64, minimum: 0, description: "The number of users who may be active, if the contracts leave the instance less than its allocation (rule C4). Otherwise omitted."}
        overdraft: {type: integer, format: uint64, minimum: 0, description: "The number of users who may be active beyond the allocation, including those who are (rule I15).", x-go-type-skip-optional-pointer: true}
        active: {type: integer, format: uint64, minimum: 0, description: "The number of active users that licet stores for the instance, or that the instance last reported. Omitted if licet stores none and the instance has never reported a count."}
        blocked: {type: integer, format: uint64, minimum: 0, description: "The number of blocked users that licet stores for the instance, if any.", x-go-type-skip-optional-pointer: true}
        waiting: {type: integer, format: uint64, minimum: 0, description: The number of blocked users who are waiting for a license (rule A3). Omitted in responses to writes., x-go-type-skip-optional-pointer: true}
        short_since: {type: string, format: date-time, description: "When the current shortage began, which is the first time that the full area denied a user (rule A6). Omitted in responses to writes."}
        must_remove: {type: integer, format: uint64, minimum: 0, description: The number of active users who must be removed or blocked to fit the allocation or `limit` (rule I5).}
        shrinks: {$ref: "#/components/schemas/AreaShrinking"}
    AreaShrinking:
      type: object
      additionalProperties: false
      description: The next time that an area's contracts have fewer licenses than it has active users now, while its instances keep working (rule C11). The numbers cover all instances of those contracts. Omitted in responses to writes.
      required: [at, to, active]
      properties:
        at: {type: string, format: date-time}
        to: {type: integer, format: uint64, minimum: 0, description: "The licenses afterwards, with any overdraft."}
        active: {type: integer, format: uint64, minimum: 1, description: The active users now.}
        trial: {type: boolean, description: True if a trial ends then., x-go-type-skip-optional-pointer: true}
    SenderReport:
      type: object
      additionalProperties: false
      description: The user counts that one copy of an application has last reported (rule I13).
      required: [active, reported]
      properties:
        sender: {type: string, maxLength: 64, description: The value of `Licet-Sender`. Omitted if the report had none., x-go-type-skip-optional-pointer: true}
        active: {$ref: "#/components/schemas/Quantities"}
        reported: {type: string, format: date-time}
    Instance:
      type: object
      additionalProperties: false
      description: One installation of an application, with its allocation of a contract's named users.
      required: [serial, contract, name, state, areas, key_revision, expiry, grace_days, ends, created]
      properties:
        serial: {type: integer, format: uint64, minimum: 1}
        contract: {$ref: "#/components/schemas/ContractName"}
        name: {$ref: "#/components/schemas/Name"}
        site: {type: string, minLength: 1, maxLength: 64, pattern: "^[A-Za-z0-9][A-Za-z0-9._-]*$", description: "The site that the pool or instance belongs to. Site operators of this site may then manage it. By default, it belongs to no site, and a token that is limited to a site can't access it.", x-go-type-skip-optional-pointer: true}
        note: {type: string, minLength: 1, maxLength: 500, description: "A one-line note for administrators, up to 500 bytes. Empty by default.", x-go-type-skip-optional-pointer: true}
        dormant_days: {type: integer, format: uint32, minimum: 1, maximum: 3650, description: The number of days without a login after which users are blocked automatically. Omitted if the instance has no such rule (rule A9)., x-go-type-skip-optional-pointer: true}
        state: {$ref: "#/components/schemas/InstanceState"}
        areas:
          type: object
          additionalProperties: {$ref: "#/components/schemas/InstanceArea"}
          description: All areas that have an allocation or a reported count, by area name.
        senders:
          type: array
          items: {$ref: "#/components/schemas/SenderReport"}
          maxItems: 16
          description: The reports that count, once one has named its sender. Omitted in responses to writes.
          x-go-type-skip-optional-pointer: true
        senders_disagree: {type: boolean, description: True if the senders have disagreed for 30 minutes or more., x-go-type-skip-optional-pointer: true}
        key_revision: {type: integer, format: uint64, minimum: 1, description: The revision of the current license key (rule I4).}
        key: {type: string, description: The signed license key. Only returned when you create or change the instance., x-go-type-skip-optional-pointer: true}
        expiry: {type: string, format: date-time, description: "When the last of the instance's contracts expires (rule I8)."}
        grace_days: {type: integer, format: uint32, minimum: 0, maximum: 3650, description: "The contract's grace period, in days."}
        ends: {type: string, format: date-time, description: "When the instance stops working, which is the end of the contract's grace period (rule C5)."}
        created: {type: string, format: date-time}
        activated: {type: string, format: date-time, description: When the instance was last activated.}
        activated_revision: {type: integer, format: uint64, minimum: 1, description: The revision of the license key that was used for the last activation.}
        revision: {$ref: "#/components/schemas/Revision"}
        warnings:
          type: array
          items: {type: string}
          description: Effects that may not be intended. Only in the response to a change, or to its dry run.
          x-go-type-skip-optional-pointer: true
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
        next: {type: integer, format: uint64, minimum: 1, description: The value of `after` for the next page. Omitted on the last page., x-go-type-skip-optional-pointer: true}
    LicenseKey:
      type: object
      additionalProperties: false
      required: [serial, revision, key]
      properties:
        serial: {type: integer, format: uint64, minimum: 1}
        revision: {type: integer, format: uint64, minimum: 1}
        key: {type: string, description: The signed license key.}
        proof: {type: string, description: "The signed documents that link the license key to the vendor's key, for `licet verify` and for programs. Omitted if the contract isn't bound to a cluster.", x-go-type-skip-optional-pointer: true}
      example: {serial: 1, revision: 2, key: licet-key-v1.9f86d081884c7d65.eyJjbHVzdGVyIjoiIn0.c2lnbmF0dXJl}
    PublicKey:
      type: object
      additionalProperties: false
      required: [id, pem]
      properties:
        id: {type: string, pattern: "^[0-9a-f]{16}$", example: 9f86d081884c7d65, description: The id by which signed documents refer to the key.}
        pem: {type: string, description: An Ed25519 public key in PEM format (RFC 8410).}
        vendor: {type: string, description: The vendor that owns the key. Omitted if the cluster has only its unnamed first vendor., x-go-type-skip-optional-pointer: true}
    Keys:
      type: object
      additionalProperties: false
      required: [cluster, vendor_keys, signing_keys]
      properties:
        cluster: {type: string, description: "The cluster's id."}
        vendor_keys:
          type: array
          items: {$ref: "#/components/schemas/PublicKey"}
          description: The active vendor keys. The cluster accepts contracts that are signed by one of them (rule C2).
        signing_keys:
          type: array
          items: {$ref: "#/components/schemas/PublicKey"}
          description: The cluster's signing keys, newest first. Use them to verify license keys.
    KeyID: {description: "The id of a public key, which is the first 16 hex digits of its hash.", type: string, minLength: 16, maxLength: 16, pattern: "^[0-9a-f]{16}$"}
    VendorStatement:
      type: object
      additionalProperties: false
      required: [statement]
      properties:
        statement: {type: string, minLength: 1, maxLength: 262144, description: "A signed key rotation record, as `licet vendor endorse` writes it."}
      example: {statement: licet-vendor-v1.9f86d081884c7d65.eyJyZXZva2VzIjoiIn0.c2lnbmF0dXJl}
    VendorKey:
      type: object
      additionalProperties: false
      required: [id, pem, state]
      properties:
        id: {$ref: "#/components/schemas/KeyID"}
        pem: {type: string, description: The public key in PEM format.}
        state: {$ref: "#/components/schemas/VendorKeyState"}
        vendor: {type: string, description: The vendor that owns the key. Omitted if the cluster has only its unnamed first vendor., x-go-type-skip-optional-pointer: true}
        name: {type: string, description: "The key's name in the key rotation record that added it.", x-go-type-skip-optional-pointer: true}
        added: {type: string, format: date-time, description: When the key was added. Omitted if it was added together with its vendor.}
        added_by: {type: string, description: Who submitted the key rotation record that added the key., x-go-type-skip-optional-pointer: true}
        added_with: {type: string, description: The id of the key that signed that record., x-go-type-skip-optional-pointer: true}
        revoked: {type: string, format: date-time, description: "When the key was revoked, if it was."}
        revoked_by: {type: string, description: Who submitted the key rotation record that revoked the key., x-go-type-skip-optional-pointer: true}
        revoked_with: {type: string, description: The id of the key that signed the revocation., x-go-type-skip-optional-pointer: true}
        limits: {$ref: "#/components/schemas/VendorKeyLimits"}
        spare_record: {type: string, description: "In a list, the key rotation record that makes this key a spare. It is not secret (rule C9).", x-go-type-skip-optional-pointer: true}
    VendorKeyLimits:
      type: object
      additionalProperties: false
      description: Limits on the contracts that a key can sign. A key without limits can sign any contract.
      required: [until]
      properties:
        customers:
          type: array
          items: {type: string}
          description: The only customers for which the key can sign contracts.
          x-go-type-skip-optional-pointer: true
        users:
          type: object
          additionalProperties: {type: integer, format: uint64}
          description: The maximum number of named users in a contract, by area.
          x-go-type-skip-optional-pointer: true
        products:
          type: object
          additionalProperties: {type: integer, format: uint64}
          description: The maximum number of seats in a contract, by product.
          x-go-type-skip-optional-pointer: true
        until: {type: string, format: date-time, description: The latest end date that a contract can have.}
    VendorKeyState:
      description: Whether a vendor key is active (`in_force`) or `revoked`.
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
          description: The keys, highest rank first.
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
          description: The pending contract revisions that were dropped because the revoked key signed them.
    Revision: {description: "A checksum of the object's editable fields, for use in `If-Match` (rule E4). Compare revisions only for equality.", type: integer, format: uint64, minimum: 1, x-go-type: uint64, x-go-type-skip-optional-pointer: true}
    RequestID: {description: A request id., type: string, minLength: 1, maxLength: 64, pattern: "^[A-Za-z0-9._:-]+$", x-go-type: string}
    Consistency:
      description: How up to date the result of a read must be.
      type: string
      enum: [linearizable, stale]
      default: linearizable
    Lease:
      type: object
      additionalProperties: false
      description: A granted checkout. The holder keeps the seats by renewing the lease before it expires.
      required: [id, pool, product, user, client, count, since, ends, borrow, lingering, renewals]
      properties:
        id: {type: integer, format: uint64, minimum: 1, description: "The lease's id. It is also a fencing number: a later lease always has a higher id (rule K6)."}
        seat_numbers:
          type: array
          items: {type: integer, format: uint32, minimum: 1}
          description: In a resource pool, the numbers of the resources that the lease holds (rule V5).
        own_seats:
          type: array
          items: {$ref: "#/components/schemas/LentSeat"}
          description: The same resources with their names, if the pool lists its resources (rule V6).
        part_numbers:
          type: array
          items: {type: integer, format: uint32, minimum: 1}
          x-go-type: "[]uint32"
          description: "`seat_numbers` in the order of the checkout's `parts`. Only returned by the checkout or claim."
        pool: {$ref: "#/components/schemas/Name"}
        product: {$ref: "#/components/schemas/Name"}
        user: {type: string}
        client: {type: string, description: The host on which the seats are used.}
        count: {type: integer, format: uint64, minimum: 0, description: "The number of seats that the lease holds or shares. It is 0 for a connection to a project, because the project token holds the seat."}
        units: {type: integer, format: uint64, minimum: 1, description: "The number of units that the seats cost, if the product costs units (rule U2).", x-go-type-skip-optional-pointer: true}
        contracts: {type: string, description: "The contracts that the seats are charged to, separated by commas. Only set if the pool has several contracts or counts units (rule U1).", x-go-type-skip-optional-pointer: true}
        project: {type: string, description: The project that the lease is connected to., x-go-type-skip-optional-pointer: true}
        cost_centre: {type: string, description: The cost centre from the checkout., x-go-type-skip-optional-pointer: true}
        job: {type: string, description: The job label from the checkout., x-go-type-skip-optional-pointer: true}
        reservation: {type: string, description: "The reservation that the lease uses now, or the first of several.", x-go-type-skip-optional-pointer: true}
        reserved: {type: integer, format: uint64, minimum: 1, description: The number of its seats that are in reservations., x-go-type-skip-optional-pointer: true}
        ttl: {type: integer, format: uint32, minimum: 1, description: The lease time in seconds. Omitted for a borrowed seat or an external lease., x-go-type-skip-optional-pointer: true}
        since: {type: string, format: date-time, description: When the lease was granted.}
        ends: {type: string, format: date-time, description: "When the lease expires unless it is renewed. A cluster outage postpones this time. The lease ends earlier only if it is checked in or revoked, or if its pool or contract expires."}
        borrow: {type: boolean, description: True if the seats are borrowed. They are then bound to the user until the lease ends (rule K4).}
        watched: {type: boolean, description: "True if the lease is in a monitored pool, which mirrors another license server. If the lease expires while its program is still running, check out again with the lease in `replaces` (rule O4).", x-go-type-skip-optional-pointer: true}
        outside: {type: boolean, description: "True for an external lease, which represents a checkout on a monitored server. It lasts until an observation no longer reports that checkout (rule O2).", x-go-type-skip-optional-pointer: true}
        lingering: {type: boolean, description: "True if the lease was checked in, and its seats stay reserved for the user for the pool's `linger` time."}
        renewals: {type: integer, format: uint64, minimum: 0, description: How many times the lease has been renewed.}
        seat: {type: string, description: "Which sessions share the lease's seats: those of the same `person_machine`, `person` or `machine` (rule H1).", x-go-type-skip-optional-pointer: true}
        idle: {type: integer, format: uint32, minimum: 1, description: "How long the program had been idle at the last renewal, in seconds.", x-go-type-skip-optional-pointer: true}
        idle_after: {type: integer, format: uint32, minimum: 1, description: "The idle timeout in seconds, after which the pool may reclaim the seat. Omitted if the pool never reclaims seats.", x-go-type-skip-optional-pointer: true}
        warned: {type: boolean, description: "True if the seat is idle, and the lease will expire at `ends` unless the program is used again (rule L2).", x-go-type-skip-optional-pointer: true}
        anchor: {type: string, description: "The site of the lease's home node, which can extend the lease during a network partition (rule S1).", x-go-type-skip-optional-pointer: true}
        ride_until: {type: string, format: date-time, description: "If `anchor` is set, the latest time at which the lease ends if that site is isolated."}
        riding: {type: boolean, description: "True if the lease has expired or was revoked, but keeps its seats until the site in `anchor` is reachable again.", x-go-type-skip-optional-pointer: true}
        revoked: {type: boolean, description: "True if the lease has ended for its holder, but its seats are not free yet. They are freed when the site in `anchor` is reachable again, or at `ride_until` at the latest (rule S4). Shared resources also stay in use until they are checked in, or until `ends` (rule V8). A borrowed seat whose pool or contract has expired stays in use until `ends` (rule K10).", x-go-type-skip-optional-pointer: true}
        handle: {type: string, description: The secret that you need to renew and check in the lease. Only returned by the checkout., x-go-type-skip-optional-pointer: true}
        token: {type: string, description: The signed token of a borrowed seat. Only returned by the checkout., x-go-type-skip-optional-pointer: true}
        values:
          type: object
          additionalProperties: {type: string}
          description: The contract's custom values for the product (rule C8). Only returned by the checkout or claim.
        proof: {type: string, description: "The signed documents that link `token` to the vendor's key. Omitted if the contract isn't bound to a cluster.", x-go-type-skip-optional-pointer: true}
        validity: {$ref: "#/components/schemas/Validity"}
        maintenance: {$ref: "#/components/schemas/Maintenance"}
        signed_validity: {type: string, description: "Signed documents to store with a borrowed seat's token, separated by a space. They are the seat's `validity`, if you sent `Licet-Proof-Version: 2`, and its machine lock, if the seat is `locked`.", x-go-type-skip-optional-pointer: true}
        locked: {type: boolean, description: True if the borrowed seat works only on the machine that borrowed it (rule K12)., x-go-type-skip-optional-pointer: true}
        replaced: {type: integer, format: uint64, minimum: 1, description: "The id of an earlier borrowed seat that this lease replaced without its handle (rules K11, K13). Only returned by the checkout.", x-go-type-skip-optional-pointer: true}
        shared_with:
          type: array
          items: {type: integer, format: uint64}
          description: For a running program's lease, the id of the borrowed seat that it shares (rule H4). For a borrowed seat whose contract limits `sessions`, the ids of those leases, which count towards that limit.
        moved: {type: boolean, description: True if the lease in `replaced` was on another machine., x-go-type-skip-optional-pointer: true}
        moved_from: {type: string, description: The host name of the machine that gave up its seat., x-go-type-skip-optional-pointer: true}
        other_machines: {type: string, description: "The other machines that a move without `move_from` could have chosen, separated by commas.", x-go-type-skip-optional-pointer: true}
        all_logins: {type: boolean, description: True if a new borrowed seat is shared by all logins of its machine (rule K11)., x-go-type-skip-optional-pointer: true}
      example: {id: 42, pool: design, product: cad, user: ann@acme.example, client: ws-17, count: 1, ttl: 300, since: "2026-09-01T08:00:00Z", ends: "2026-09-01T08:05:00Z", borrow: false, lingering: false, renewals: 0}
    Validity:
      type: object
      additionalProperties: false
      description: How long the contract behind the seats is valid (rule C10). Only returned by a single checkout, claim or renewal. Unless you send `Licet-Prove`, a node that is lagging may omit it.
      properties:
        trial: {type: boolean, description: True if the seats come from a trial contract., x-go-type-skip-optional-pointer: true}
        ends: {type: string, format: date-time, description: "When the contract expires, including its grace period, or when the pool expires if that is earlier. Omitted if neither expires. In a pool with several contracts, it is later for as long as the others have room for all seats that are in use, so it can change at a renewal."}
    LentSeat:
      type: object
      additionalProperties: false
      description: A shared resource that a lease holds.
      required: [number]
      properties:
        number: {type: integer, format: uint32, minimum: 1}
        name: {type: string, x-go-type-skip-optional-pointer: true}
        values:
          type: object
          additionalProperties: {type: string}
          description: The resource's values, such as its address. Only returned by the checkout or claim.
          x-go-type-skip-optional-pointer: true
    LeaseList:
      type: object
      additionalProperties: false
      required: [leases]
      properties:
        leases:
          type: array
          items: {$ref: "#/components/schemas/Lease"}
        next: {type: integer, format: uint64, minimum: 1, description: The value of `after` for the next page. Omitted on the last page., x-go-type-skip-optional-pointer: true}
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
        ttl: {type: integer, format: uint32, minimum: 1, maximum: 2592000, description: The new lease time in seconds. Defaults to the current lease time., x-go-type-skip-optional-pointer: true}
        idle: {type: integer, format: uint32, minimum: 0, maximum: 31622400, description: "How long the program has been idle, in seconds (rule L1). It is needed only if the lease has `idle_after`.", x-go-type-skip-optional-pointer: true}
      example: {handle: bm90LXNlY3JldC1qdXN0LWFuLWV4, ttl: 600}
    Renewed:
      type: object
      additionalProperties: false
      description: The result of a renewal.
      required: [lease, ttl, renewals, ends]
      properties:
        lease: {type: integer, format: uint64, minimum: 1}
        ttl: {type: integer, format: uint32, minimum: 1, description: "The number of seconds from now until the lease expires. If `warned` is set, the value is still 1 during the last second."}
        renewals: {type: integer, format: uint64, minimum: 1, description: How many times the lease has been renewed.}
        idle_after: {type: integer, format: uint32, minimum: 1, description: "The idle timeout in seconds, after which the pool may reclaim the seat. Omitted if the pool never reclaims seats.", x-go-type-skip-optional-pointer: true}
        warned: {type: boolean, description: True if the lease was not extended because the seat is idle (rule L2). Renew it without `idle` as soon as the program is used again., x-go-type-skip-optional-pointer: true}
        ends: {type: string, format: date-time, description: When the lease expires unless it is renewed again.}
        values:
          type: object
          additionalProperties: {type: string}
          description: The custom values of the new contract, if the seats have moved to another contract (rule U1). They replace the values from the checkout.
        validity: {$ref: "#/components/schemas/Validity"}
        maintenance: {$ref: "#/components/schemas/Maintenance"}
        anchor: {type: string, description: "The site of the lease's home node, which can extend the lease during a network partition (rule S1).", x-go-type-skip-optional-pointer: true}
        cut_off: {type: string, description: "The site of the node, if it extended the lease on its own because the cluster gave no decision (rule S2).", x-go-type-skip-optional-pointer: true}
        slow: {type: boolean, description: "If `cut_off` is set, true if the servers are in trouble, and not the network between them.", x-go-type-skip-optional-pointer: true}
        ride_for: {type: integer, format: uint32, minimum: 1, description: "If `cut_off` is set, the number of seconds for which the node can keep extending the lease.", x-go-type-skip-optional-pointer: true}
        ride_until: {type: string, format: date-time, description: "If `cut_off` is set, the time until which the node can keep extending the lease."}
        asked: {type: string, description: The hash of the request as the node received it. Only set if you sent `Licet-Prove` (rule C6). docs/internals/formats.md describes how it is computed., x-go-type-skip-optional-pointer: true}
      example: {lease: 42, ttl: 600, renewals: 3, ends: "2026-09-01T08:10:00Z"}
    LeaseEnded:
      type: object
      additionalProperties: false
      description: The result of checking in, returning or revoking a lease.
      required: [lease, already]
      properties:
        lease: {type: integer, format: uint64, minimum: 1}
        already: {type: boolean, description: True if the lease had already ended.}
        kept: {type: boolean, description: "True if the seat is shared, and other sessions are still using it (rule H1).", x-go-type-skip-optional-pointer: true}
        waits_for: {type: string, description: An isolated site that must be reachable again before the seats are freed (rule S4)., x-go-type-skip-optional-pointer: true}
        ends_by: {type: string, format: date-time, description: "If `waits_for` is set, the latest time at which the seats are freed."}
        held_until: {type: string, format: date-time, description: "The shared resources stay in use until the holder checks them in, or until this time (rule V8)."}
        at_risk: {$ref: "#/components/schemas/SeatsAtRisk"}
      example: {lease: 42, already: false}
    SeatsAtRisk:
      type: object
      additionalProperties: false
      description: The seats that an operator's action frees although their programs may still be running, so that they can be in use twice. A dry run shows them beforehand. The field is omitted if there are none.
      required: [seats, leases, leases_total]
      properties:
        seats: {type: integer, format: uint64, minimum: 0, description: The number of seats in all of the leases.}
        leases:
          type: array
          items: {$ref: "#/components/schemas/LeaseAtRisk"}
          description: Up to 100 leases, those with the latest `until` first.
        leases_total: {type: integer, format: uint64, minimum: 1}
    LeaseAtRisk:
      type: object
      additionalProperties: false
      description: A lease whose seats can be in use twice.
      required: [lease, pool, product, seats]
      properties:
        lease: {type: integer, format: uint64, minimum: 1}
        pool: {type: string}
        product: {type: string}
        seats: {type: integer, format: uint64, minimum: 0, description: "The number of seats, or 0 if the lease shares the seat of another one."}
        user: {type: string, description: "Omitted for a standby seat, whose user is not known.", x-go-type-skip-optional-pointer: true}
        client: {type: string, description: "The user's host.", x-go-type-skip-optional-pointer: true}
        site: {type: string, description: An unreachable site whose node may be extending the lease., x-go-type-skip-optional-pointer: true}
        until: {type: string, format: date-time, description: "The end of the site's partition grace period, or of the borrowing period. If it is omitted, the risk lasts until the program's next renewal."}
    BorrowConfirmation:
      type: object
      additionalProperties: false
      description: A borrowed seat, with the parts of its checkout that its token doesn't state.
      required: [token, handle]
      properties:
        token: {type: string, minLength: 1, maxLength: 262144, description: "The lease's `token` and `signed_validity`, separated by white space."}
        handle: {$ref: "#/components/schemas/Handle"}
        fingerprint: {type: string, minLength: 64, maxLength: 64, pattern: "^[0-9a-f]{64}$", description: The fingerprint from the checkout. Ignored if the seat is locked., x-go-type-skip-optional-pointer: true}
        groups:
          type: array
          maxItems: 64
          items: {$ref: "#/components/schemas/NameOfGroup"}
          x-go-type: "[]string"
          description: The groups from the checkout.
          x-go-type-skip-optional-pointer: true
        cost_centre: {type: string, minLength: 1, maxLength: 64, description: The cost centre from the checkout., x-go-type-skip-optional-pointer: true}
        seat_numbers:
          type: array
          maxItems: 1000
          items: {type: integer, format: uint32, minimum: 1, maximum: 10000}
          description: The lease's shared resources.
      example: {token: licet-borrow-v1.9f86d081884c7d65.eyJjbHVzdGVyIjoiIn0.c2lnbmF0dXJl, handle: bm90LXNlY3JldC1qdXN0LWFuLWV4}
    BorrowState:
      description: "`counted`: the cluster has the lease. `extended`: the machine has a later lease instead. `uncounted`: the cluster has lost the lease and can't count it again, but the token is still valid. `ended`: delete the token."
      type: string
      enum: [counted, extended, uncounted, ended]
    BorrowStatus:
      type: object
      additionalProperties: false
      required: [lease, state]
      properties:
        lease: {type: integer, format: uint64, minimum: 1, description: The lease of the token.}
        state: {$ref: "#/components/schemas/BorrowState"}
        unpaid: {type: boolean, description: "True if the cluster knows that the seat is no longer paid for (rule K18). If it also denies an extension, stop using the token until it grants one.", x-go-type-skip-optional-pointer: true}
      example: {lease: 42, state: counted}
    BorrowReturn:
      type: object
      additionalProperties: false
      required: [token]
      properties:
        token: {type: string, minLength: 1, maxLength: 262144, description: The signed token of the borrowed seat.}
      example: {token: licet-borrow-v1.9f86d081884c7d65.eyJjbHVzdGVyIjoiIn0.c2lnbmF0dXJl}
    LeaseRenewal:
      type: object
      additionalProperties: false
      required: [lease, handle]
      properties:
        lease: {type: integer, format: uint64, minimum: 1, maximum: 9007199254740991}
        handle: {$ref: "#/components/schemas/Handle"}
        ttl: {type: integer, format: uint32, minimum: 1, maximum: 2592000, description: The new lease time in seconds. Defaults to the current lease time., x-go-type-skip-optional-pointer: true}
        idle: {type: integer, format: uint32, minimum: 0, maximum: 31622400, description: "How long the program has been idle, in seconds (rule L1). It is needed only if the lease has `idle_after`.", x-go-type-skip-optional-pointer: true}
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
        user: {type: string, description: The user name under which you hold seats.}
        leases:
          type: array
          items: {$ref: "#/components/schemas/Lease"}
        tickets:
          type: array
          items: {$ref: "#/components/schemas/Ticket"}
        more: {type: boolean, description: "True if you have more than the 1,000 leases or tickets that are listed."}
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
        next: {type: string, description: The value of `after` for the next page. Omitted on the last page., x-go-type-skip-optional-pointer: true}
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
        free: {type: boolean, description: "True if you would get a seat at once. Seats that are reserved for groups don't count."}
        used: {type: integer, format: uint64, minimum: 0, description: The seats in use.}
        waiting: {type: integer, format: uint64, minimum: 0, description: The number of queued requests.}
    LoginProvider:
      type: object
      additionalProperties: false
      properties:
        issuer: {type: string, description: The issuer URL of the identity provider., x-go-type-skip-optional-pointer: true}
        client_id: {type: string, description: The id of the client to sign in with. You can use its ID tokens as bearer tokens for this API., x-go-type-skip-optional-pointer: true}
        relays: {type: boolean, description: "True if the client has a secret, which `POST /v1/login/relay` adds.", x-go-type-skip-optional-pointer: true}
      example: {issuer: https://id.acme.example/realms/acme, client_id: licet}
    ProviderTokens:
      type: object
      additionalProperties: false
      description: The tokens from one response of the identity provider's token endpoint.
      required: [id_token, access_token]
      properties:
        id_token: {type: string, minLength: 1, maxLength: 262144}
        access_token: {type: string, minLength: 1, maxLength: 262144}
      example: {id_token: an.id.token, access_token: an-access-token}
    CompletedLogin:
      type: object
      additionalProperties: false
      required: [token]
      properties:
        token: {type: string, description: The bearer token.}
        warning: {type: string, description: Why the token may lack a role that the user has in the console., x-go-type-skip-optional-pointer: true}
      example: {token: a.bearer.token}
    ProviderRequest:
      type: object
      additionalProperties: false
      required: [endpoint, form]
      properties:
        endpoint: {type: string, minLength: 1, maxLength: 64, description: "`token_endpoint`, `device_authorization_endpoint` or `revocation_endpoint`."}
        form: {type: string, minLength: 1, maxLength: 262144, description: The URL-encoded body of the request.}
      example: {endpoint: device_authorization_endpoint, form: scope=openid}
    ProviderResponse:
      type: object
      additionalProperties: false
      required: [status, body]
      properties:
        status: {type: integer, description: The HTTP status.}
        body: {type: string}
      example: {status: 400, body: "{\"error\":\"invalid_scope\"}"}
    Health:
      type: object
      additionalProperties: false
      required: [status]
      properties:
        status:
          type: string
          enum: [ok]
        home: {type: boolean, description: "True if the caller is in a network that belongs to this node's site, and should therefore renew its leases here (rule S6). Only set by `/healthz`.", x-go-type-skip-optional-pointer: true}
      example: {status: ok}
    Consensus:
      type: object
      additionalProperties: false
      description: The progress of a node's Raft log.
      required: [term, last_index, commit_index, applied_index, snapshot_index]
      properties:
        term: {type: integer, format: uint64, minimum: 0}
        last_index: {type: integer, format: uint64, minimum: 0, description: "The index of the last entry in the node's log."}
        commit_index: {type: integer, format: uint64, minimum: 0}
        applied_index: {type: integer, format: uint64, minimum: 0, description: The index of the last entry that the node has applied to its state.}
        snapshot_index: {type: integer, format: uint64, minimum: 0}
        last_contact_ms: {type: integer, format: int64, minimum: 0, description: "On a follower, the time since it last heard from the leader, in milliseconds."}
    StateSummary:
      type: object
      additionalProperties: false
      description: A summary of a node's copy of the replicated state.
      required: [index, term, digest, clock, lease_clock_ms, requests]
      properties:
        index: {type: integer, format: uint64, minimum: 0, description: The index of the last log entry that the digest includes.}
        term: {type: integer, format: uint64, minimum: 0}
        digest: {type: string, pattern: "^[0-9a-f]{64}$", description: A hash of the state. Nodes at the same index have the same digest.}
        clock: {type: string, format: date-time, description: "The cluster's time, which is used for dates such as contract expiry (rule D2)."}
        lease_clock_ms: {type: integer, format: int64, description: "The lease clock in milliseconds. It is used for lease expiry, and runs only while the cluster has a leader (rule D2)."}
        requests: {type: integer, format: uint64, minimum: 0, description: The number of write outcomes that the cluster remembers for retries (rule E1).}
    Queue:
      type: object
      additionalProperties: false
      description: The writes that are waiting to go into the leader's next log entry.
      required: [waiting, limit]
      properties:
        waiting: {type: integer, minimum: 0}
        limit: {type: integer, minimum: 0}
    Role:
      description: A node's current role in the cluster.
      type: string
      enum: [leader, follower, candidate, nonvoter, starting, stopping]
    StrandedClients:
      type: object
      additionalProperties: false
      description: A warning about clients that were given an address or a CA with which they can no longer reach a node.
      required: [detail, next, file]
      properties:
        detail: {type: string, description: Which clients are affected and why.}
        next: {type: string, description: What the operator can do.}
        file: {type: string, description: "The node's record of the address and the CA. Deleting it ends the warning."}
    NodeStatus:
      type: object
      additionalProperties: false
      required: [id, version, role, ready, started, address, http, consensus, state, queue]
      properties:
        id: {$ref: "#/components/schemas/NodeID"}
        site: {type: string, x-go-type-skip-optional-pointer: true}
        version: {type: string, description: The version of licet that the node runs.}
        cluster: {type: string, description: "The cluster's id. Omitted until the cluster has been created.", x-go-type-skip-optional-pointer: true}
        role: {$ref: "#/components/schemas/Role"}
        ready: {type: boolean}
        not_ready: {type: string, description: Why the node is not ready., x-go-type-skip-optional-pointer: true}
        brief: {type: boolean, description: "True if the caller belongs to a hosted customer, and may only see whether the node is serving. The other fields are then omitted or zero (rule M7).", x-go-type-skip-optional-pointer: true}
        lost_data: {type: boolean, description: "True if the node has the id of a current or former member, but no data. It is waiting to be replaced.", x-go-type-skip-optional-pointer: true}
        quorum_lost: {type: boolean, description: "True if so many voters have lost their data that the others can't elect a leader. The cluster then needs `licet cluster recover`.", x-go-type-skip-optional-pointer: true}
        leader: {type: string, description: "The id of the leader, as this node sees it. Omitted if the node knows of no leader.", x-go-type-skip-optional-pointer: true}
        leader_http: {type: string, description: The URL at which the leader serves the API., x-go-type-skip-optional-pointer: true}
        started: {type: string, format: date-time, description: When the process started.}
        address: {type: string, description: The address at which other nodes reach this node., example: "127.0.0.1:7101"}
        http: {type: string, description: The URL at which this node serves the API., example: "http://127.0.0.1:7001"}
        public_url: {type: string, description: "The cluster's public address (`http.public_url`), such as a load balancer's. Omitted if there is none. Connection files contain this address instead of the members' own.", x-go-type-skip-optional-pointer: true}
        connection_ca: {type: string, description: "The CA certificates, as PEM, that clients need at `public_url`, or else at `http`. It is empty for the system's CAs. Omitted if the caller's own address has a certificate from the same CA."}
        stranded:
          type: array
          items: {$ref: "#/components/schemas/StrandedClients"}
          description: Warnings about clients that a new address or certificate has stranded. Omitted if there are none.
        consensus: {$ref: "#/components/schemas/Consensus"}
        state: {$ref: "#/components/schemas/StateSummary"}
        queue: {$ref: "#/components/schemas/Queue"}
        disk: {$ref: "#/components/schemas/DiskSpace"}
        history: {$ref: "#/components/schemas/HistoryReach"}
        certificate_ends: {type: string, format: date-time, description: "When the certificate that the node presents to other nodes expires, or a certificate in its chain if that is earlier."}
        http_certificate_ends: {type: string, format: date-time, description: "When the node's HTTPS certificate expires, or a certificate in its chain if that is earlier. Omitted with plain HTTP."}
        clock: {$ref: "#/components/schemas/ClockStatus"}
        time_ahead_ms: {type: integer, format: int64, description: "How far the cluster's time is ahead of this node's clock, in milliseconds. It is negative while the cluster is holding back a clock jump (rule D3). Omitted if the time is correct.", x-go-type-skip-optional-pointer: true}
        set_back: {type: string, format: date-time, description: When a client last detected that the cluster had been restarted from an older copy of its data.}
        alone_seconds: {type: integer, format: uint64, minimum: 10, description: "How long the node has been without a leader, in seconds. Omitted if less than 10.", x-go-type-skip-optional-pointer: true}
        riding:
          type: array
          items: {$ref: "#/components/schemas/RidingSite"}
          description: The isolated sites whose seats are in the partition grace period, as far as this node knows. Omitted if there are none.
        erased: {type: integer, format: uint64, minimum: 0, description: The log index of the last erasure of personal data that this node has completed on its disk., x-go-type-skip-optional-pointer: true}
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
      description: How far back the node's audit trail goes. Omitted while the node is starting.
      required: [reach_days, wanted_days]
      properties:
        since: {type: string, format: date-time, description: The time of the oldest audit entry.}
        reach_days: {type: integer, format: uint64, minimum: 0, description: "How many days of history will fit into `audit.total_bytes`, at the rate of the last week."}
        wanted_days: {type: integer, format: uint64, minimum: 1, description: "How many days of history should be kept: the `retention_days` setting, or 365 if that isn't set."}
        keeps_renewals: {type: boolean, description: "Always omitted, because renewals take up no space in the audit trail.", x-go-type-skip-optional-pointer: true}
    DiskSpace:
      type: object
      additionalProperties: false
      description: The space on the file system that holds the node's data. Omitted if it is unknown.
      required: [free_bytes, size_bytes]
      properties:
        free_bytes: {type: integer, format: uint64, minimum: 0, description: "The space that is still available to the node, in bytes."}
        size_bytes: {type: integer, format: uint64, minimum: 0}
    ClockStatus:
      type: object
      additionalProperties: false
      description: How the node's clock compares with the clocks of the other nodes (rule D3). Omitted until the first comparison.
      required: [believed, limit_ms, age_ms]
      properties:
        believed: {type: boolean, description: "False if the node's clock is so far off that the node won't timestamp writes."}
        reason: {type: string, description: "Why the clock isn't trusted.", x-go-type-skip-optional-pointer: true}
        limit_ms: {type: integer, format: int64, minimum: 0, description: "The maximum allowed difference between clocks, in milliseconds."}
        age_ms: {type: integer, format: int64, minimum: 0, description: "The time since the clocks were last compared, in milliseconds."}
        worst: {type: string, description: "The node whose clock differs most from this node's. Omitted if no node responded.", x-go-type-skip-optional-pointer: true}
        worst_ms: {type: integer, format: int64, description: "How far that node's clock is ahead of this node's, in milliseconds. It is negative if that clock is behind.", x-go-type-skip-optional-pointer: true}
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
      description: The contact address of a contract.
      required: [contract, address, overridden]
      properties:
        contract: {$ref: "#/components/schemas/ContractName"}
        address: {type: string}
        overridden: {type: boolean, description: True if the address overrides the one in the signed contract.}
        revision: {$ref: "#/components/schemas/Revision"}
      example: {contract: acme-2026, address: licenses@acme.example, overridden: true}
    Notice:
      type: object
      additionalProperties: false
      description: A notification. Which fields are set depends on `kind`, as listed in docs/reference/events.md. Numbers that are 0 are omitted. Newer versions may add kinds and fields, so ignore any that you don't know.
      required: [id, time, kind, subject, detail, next]
      properties:
        id: {type: integer, format: uint64, minimum: 1}
        time: {type: string, format: date-time}
        kind: {type: string, description: "The kind of notification, such as `seat_limit_reached` or `contract_expires`."}
        subject: {type: string, description: A one-line summary.}
        detail: {type: string, description: "What happened, with the relevant numbers."}
        next: {type: string, description: What you can do about it.}
        contract: {type: string, description: The contract concerned., x-go-type-skip-optional-pointer: true}
        address: {type: string, description: "The e-mail address that the notification is sent to. For a contract, this is its contact address at the time.", x-go-type-skip-optional-pointer: true}
        webhook: {type: string, description: "The webhook that the notification is sent to, if it goes to only one.", x-go-type-skip-optional-pointer: true}
        serial: {type: integer, format: uint64, minimum: 0, description: The serial number of the instance concerned., x-go-type-skip-optional-pointer: true}
        instance: {type: string, description: The name of the instance concerned., x-go-type-skip-optional-pointer: true}
        area: {type: string, description: The area of the instance or contract concerned., x-go-type-skip-optional-pointer: true}
        allocation: {type: integer, format: uint64, minimum: 0, description: The number of named-user licenses in the area., x-go-type-skip-optional-pointer: true}
        active: {type: integer, format: uint64, minimum: 0, description: The number of active users in the area., x-go-type-skip-optional-pointer: true}
        blocked: {type: integer, format: uint64, minimum: 0, description: "The number of blocked users in the area. For `accounts_dormant`, the number of users who lose their licenses.", x-go-type-skip-optional-pointer: true}
        pool: {type: string, description: The pool concerned., x-go-type-skip-optional-pointer: true}
        product: {type: string, description: The product concerned., x-go-type-skip-optional-pointer: true}
        used: {type: integer, format: uint64, minimum: 0, description: The seats in use., x-go-type-skip-optional-pointer: true}
        size: {type: integer, format: uint64, minimum: 0, description: "The maximum number of seats that can be in use, the seats that a request asks for, the named users that remain after a contract's end, or the users who wait because a trial has ended.", x-go-type-skip-optional-pointer: true}
        percent: {type: integer, format: uint64, minimum: 0, description: "The usage threshold that was reached, in percent.", x-go-type-skip-optional-pointer: true}
        ends: {type: string, format: date-time, description: "When the contract, pool or offer expires."}
        days: {type: integer, format: uint64, minimum: 0, description: "The number of days until `ends`. For `accounts_dormant`, the number of days without a login.", x-go-type-skip-optional-pointer: true}
        request: {type: integer, format: uint64, minimum: 0, description: The number of the license request concerned., x-go-type-skip-optional-pointer: true}
        state: {type: string, description: "The state of the license request: `open`, `answered` or `rejected`.", x-go-type-skip-optional-pointer: true}
        answer: {type: string, description: The note that was given when the license request was rejected., x-go-type-skip-optional-pointer: true}
        node: {type: string, description: The node concerned., x-go-type-skip-optional-pointer: true}
        server: {type: string, description: The monitored server concerned., x-go-type-skip-optional-pointer: true}
        customer: {type: string, description: The id of the hosted customer concerned., x-go-type-skip-optional-pointer: true}
        since: {type: string, format: date-time, description: "When the node or the monitored server stopped responding, or when the denials began."}
        people: {type: integer, format: uint64, minimum: 0, description: The number of people who were denied a seat., x-go-type-skip-optional-pointer: true}
        reason: {type: string, description: "The error code of the last denial, such as `pool_full`.", x-go-type-skip-optional-pointer: true}
        ticket: {type: integer, format: uint64, minimum: 0, description: The ticket that received an offer., x-go-type-skip-optional-pointer: true}
        token: {type: integer, format: uint64, minimum: 0, description: The id of the API token that is about to expire., x-go-type-skip-optional-pointer: true}
      example: {id: 1, time: "2026-09-01T08:01:00Z", kind: seat_limit_reached, subject: Instance bordeaux has no free license (primary), detail: A user could not be activated., next: Block users who no longer need a license., contract: acme-2026, address: licenses@acme.example, serial: 1, instance: bordeaux, area: primary, allocation: 15, active: 15}
    NoticeTest:
      type: object
      additionalProperties: false
      description: The recipient of a test notification. Set either `address` or `webhook`.
      minProperties: 1
      maxProperties: 1
      properties:
        address: {type: string, minLength: 1, maxLength: 254, description: An e-mail address., x-go-type-skip-optional-pointer: true}
        webhook: {type: string, minLength: 1, maxLength: 64, pattern: "^[A-Za-z0-9][A-Za-z0-9._-]*$", description: The name of a webhook., x-go-type-skip-optional-pointer: true}
      example: {webhook: ops}
    Delivery:
      type: object
      additionalProperties: false
      description: The delivery of a notification to one recipient.
      required: [id, notice, kind, state, attempts, since]
      properties:
        id: {type: integer, format: uint64, minimum: 1, description: "The delivery's number. The id that recipients see ends with this number."}
        notice: {type: integer, format: uint64, minimum: 1, description: The id of the notification.}
        kind: {type: string, description: The kind of notification.}
        subject: {type: string, description: "The notification's one-line summary.", x-go-type-skip-optional-pointer: true}
        address: {type: string, description: The e-mail address that the notification is sent to., x-go-type-skip-optional-pointer: true}
        webhook: {type: string, description: The webhook that the notification is sent to., x-go-type-skip-optional-pointer: true}
        state:
          type: string
          enum: [waiting, delivered, dead]
          x-go-type: string
          description: "`waiting`: not delivered yet. `delivered`: the recipient accepted it. `dead`: licet has stopped retrying."
        attempts: {type: integer, format: uint64, minimum: 0, description: The number of failed attempts.}
        since: {type: string, format: date-time, description: When the delivery was created or last resent.}
        next: {type: string, format: date-time, description: The earliest time of the next attempt.}
        done: {type: string, format: date-time, description: "When the notification was delivered, or when licet stopped retrying."}
        reason: {type: string, description: Why the last attempt failed., x-go-type-skip-optional-pointer: true}
      example: {id: 7, notice: 3, kind: node_lost, webhook: ops, state: waiting, attempts: 2, since: "2026-09-01T08:01:00Z", next: "2026-09-01T08:01:04Z", reason: The webhook responded with HTTP 503.}
    DeliveryList:
      type: object
      additionalProperties: false
      required: [deliveries]
      properties:
        deliveries:
          type: array
          items: {$ref: "#/components/schemas/Delivery"}
        next: {type: integer, format: uint64, minimum: 1, description: The value of `after` for the next page. Omitted on the last page., x-go-type-skip-optional-pointer: true}
    WebhookDefinition:
      type: object
      additionalProperties: false
      required: [url]
      properties:
        url: {type: string, minLength: 9, maxLength: 1000, description: An HTTPS URL without credentials.}
        kinds:
          description: The kinds of notification that the webhook receives. By default, it receives all kinds.
          type: array
          maxItems: 64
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
          description: The kinds of notification that the webhook receives. Omitted if it receives all kinds.
          x-go-type-skip-optional-pointer: true
        changed: {type: string, format: date-time}
        ended: {type: string, format: date-time, description: When the webhook unsubscribed by responding with status 410. Omitted while it receives notifications. Replacing the webhook or sending it a successful test subscribes it again.}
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
        next: {type: integer, format: uint64, minimum: 1, description: The value of `after` for the next page. Omitted on the last page., x-go-type-skip-optional-pointer: true}
    Observation:
      type: object
      additionalProperties: false
      description: A snapshot of the features and checkouts of another license server.
      required: [server]
      properties:
        server: {$ref: "#/components/schemas/Name"}
        valid_for: {type: integer, format: uint32, minimum: 1, maximum: 604800, description: "How long the observation is valid, in seconds. After that, the pools are stale. Defaults to 300.", x-go-type-skip-optional-pointer: true}
        features:
          type: array
          maxItems: 1000
          items: {$ref: "#/components/schemas/ObservedFeature"}
          description: The server's features, with at most 10,000 holders in total.
          x-go-type-skip-optional-pointer: true
        from: {type: string, minLength: 1, maxLength: 64, pattern: "^[A-Za-z0-9][A-Za-z0-9._-]*$", description: "For a large observation that is sent in parts, the first feature name that this part covers. Features whose names sort before it, byte by byte, are left unchanged.", x-go-type-skip-optional-pointer: true}
        before: {type: string, minLength: 1, maxLength: 64, pattern: "^[A-Za-z0-9][A-Za-z0-9._-]*$", description: "For an observation that is sent in parts, the `from` value of the next part.", x-go-type-skip-optional-pointer: true}
        partial: {type: boolean, description: True if the observation adds up several servers and one of them is down. A pool whose feature has fewer licenses than before then becomes stale (rule O6)., x-go-type-skip-optional-pointer: true}
        log: {$ref: "#/components/schemas/ObservedLog"}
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
      description: One feature of a monitored server.
      required: [name, issued]
      properties:
        name: {$ref: "#/components/schemas/Name"}
        issued: {type: integer, format: uint64, minimum: 1, maximum: 1000000000, description: The total number of licenses that the server has for this feature.}
        in_use: {type: integer, format: uint64, minimum: 0, maximum: 1000000000, description: "The number of seats that the server reports as in use, not counting `reserved`. If `holders` adds up to a different number, this total is used.", x-go-type-skip-optional-pointer: true}
        reserved: {type: integer, format: uint64, minimum: 0, maximum: 1000000000, description: The reserved seats that are not in use., x-go-type-skip-optional-pointer: true}
        holders:
          type: array
          maxItems: 10000
          items: {$ref: "#/components/schemas/ObservedHolder"}
          description: The checkouts that the server lists.
          x-go-type-skip-optional-pointer: true
        queued: {type: integer, format: uint64, minimum: 0, maximum: 1000000000, description: "The number of requests in the server's own queue.", x-go-type-skip-optional-pointer: true}
        dated: {type: boolean, description: "True if `expiries` is known, even if it is empty because the licenses are permanent. Otherwise the pool keeps the dates that it has (rule O9).", x-go-type-skip-optional-pointer: true}
        expiries:
          type: array
          maxItems: 16
          items: {$ref: "#/components/schemas/Expiry"}
          description: When the licenses expire, the earliest first.
          x-go-type-skip-optional-pointer: true
        logged: {type: boolean, description: "True if the observations' `log` has all events of this feature (rule O8).", x-go-type-skip-optional-pointer: true}
        ignored: {type: boolean, description: "True if you don't want to monitor this feature. It gets no pool, and a pool that it already has is left out of alerts and recommendations (rule O10).", x-go-type-skip-optional-pointer: true}
    Expiry:
      type: object
      additionalProperties: false
      description: The end of some of a monitored feature's licenses.
      required: [ends]
      properties:
        ends: {type: string, format: date-time, minLength: 20, maxLength: 35, description: The first moment at which the licenses are no longer valid.}
        seats: {type: integer, format: uint64, minimum: 0, maximum: 1000000000, description: "How many licenses expire. Omitted if the server doesn't say.", x-go-type-skip-optional-pointer: true}
    ObservedLog:
      type: object
      additionalProperties: false
      description: What the server's log has gained since it was last read. licet stores the events and the new cursor together, so each event is recorded exactly once (rule O8).
      required: [to]
      properties:
        from: {type: string, minLength: 1, maxLength: 2048, description: "The current cursor, from `GET /v1/observations/{name}/cursor`. Omit it if there is none yet.", x-go-type-skip-optional-pointer: true}
        to: {type: string, minLength: 1, maxLength: 2048, description: The cursor after these events. licet stores it without interpreting it.}
        events:
          type: array
          maxItems: 4000
          items: {$ref: "#/components/schemas/LogEvent"}
          description: The events, in the order of the log.
          x-go-type-skip-optional-pointer: true
    LogEvent:
      type: object
      additionalProperties: false
      description: One line in the log of a monitored server.
      required: [feature, kind, at, user, client]
      properties:
        feature: {$ref: "#/components/schemas/Name"}
        kind:
          type: string
          enum: [out, in, queued, dequeued, no_seat, substituted, denied]
          x-go-type: string
          description: "`out` or `in` for a checkout or a check-in, and `queued` or `dequeued` for the server's queue. A denial is `no_seat` if seats were lacking, `substituted` if the program got another feature instead, and otherwise `denied`."
        at: {type: string, format: date-time, minLength: 20, maxLength: 35, description: When it happened. licet moves the time to between the previous observation and now.}
        user: {$ref: "#/components/schemas/Line"}
        client: {$ref: "#/components/schemas/Line"}
        seats: {type: integer, format: uint64, minimum: 0, maximum: 1000000000, description: "The number of seats. Omit it for a denial whose line doesn't have it.", x-go-type-skip-optional-pointer: true}
    LogCursor:
      type: object
      additionalProperties: false
      description: How far the log of a monitored server has been read.
      properties:
        cursor: {type: string, description: The `to` of the last observation with a log. Omitted if there was none., x-go-type-skip-optional-pointer: true}
    ObservedHolder:
      type: object
      additionalProperties: false
      description: One checkout in the server's status output. If only `seats` differs from the previous observation, licet treats it as the same checkout.
      required: [user, client, seats]
      properties:
        user: {$ref: "#/components/schemas/Line"}
        client: {$ref: "#/components/schemas/Line"}
        seats: {type: integer, format: uint64, minimum: 1, maximum: 1000000000}
        mark: {type: string, minLength: 1, maxLength: 254, description: "Text that distinguishes this checkout from others, such as the server's handle and the start time.", x-go-type-skip-optional-pointer: true}
        rest: {type: string, minLength: 1, maxLength: 254, description: "The words that follow `client` in the server's output. Send them if user names can contain spaces, because the name may continue there.", x-go-type-skip-optional-pointer: true}
    Observed:
      type: object
      additionalProperties: false
      description: The result of recording an observation.
      required: [stale]
      properties:
        stale: {type: integer, format: uint64, minimum: 0, description: "The number of the server's pools that are missing from the observation, and are therefore stale."}
        ended:
          type: array
          items: {$ref: "#/components/schemas/Name"}
          description: The pools that have expired, and therefore no longer mirror the server.
          x-go-type-skip-optional-pointer: true
        foreign:
          type: array
          items: {$ref: "#/components/schemas/Name"}
          description: The pools that were left unchanged because they weren't created for this server.
          x-go-type-skip-optional-pointer: true
    Watch:
      type: object
      additionalProperties: false
      description: Set for a monitored pool, which mirrors a feature of another license server (rule O1).
      required: [server, stale]
      properties:
        server: {$ref: "#/components/schemas/Name"}
        stale: {type: boolean, description: "True if there is no current observation. licet then doesn't know what is free, so the pool grants no seats (rule O5)."}
        seen: {type: string, format: date-time, description: The time of the last observation. Omitted in responses to writes.}
        queued: {type: integer, format: uint64, minimum: 0, description: "The number of requests in the server's own queue. They are included in the pool's `waiting`.", x-go-type-skip-optional-pointer: true}
        no_room: {type: boolean, description: "True if the pool is full although seats are free, because no request fits into them.", x-go-type-skip-optional-pointer: true}
        expiries:
          type: array
          items: {$ref: "#/components/schemas/Expiry"}
          description: When the licenses expire, as far as the server has said.
        permanent: {type: boolean, description: True if the server has said that none of the licenses expires., x-go-type-skip-optional-pointer: true}
        logged: {type: boolean, description: "True if licet reads the server's log for this feature (rule O8).", x-go-type-skip-optional-pointer: true}
        ignored: {type: boolean, description: True if the feature is no longer chosen for monitoring (rule O10)., x-go-type-skip-optional-pointer: true}
    Block:
      type: object
      additionalProperties: false
      description: A person who is blocked, or will be.
      required: [name, since, by_operator]
      properties:
        name: {type: string, description: "The login or e-mail address, or a placeholder if the name was erased."}
        customer: {type: string, description: "The customer, if the block is limited to one.", x-go-type-skip-optional-pointer: true}
        since: {type: string, format: date-time, description: "When the block started, or will start."}
        scheduled: {type: boolean, description: True if the block has yet to start., x-go-type-skip-optional-pointer: true}
        by_operator: {type: boolean, description: True if only an operator can lift the block.}
    BlockList:
      type: object
      additionalProperties: false
      required: [blocks]
      properties:
        blocks:
          type: array
          items: {$ref: "#/components/schemas/Block"}
        next: {type: string, description: The value of `after` for the next page. Omitted on the last page., x-go-type-skip-optional-pointer: true}
      example:
        blocks:
          - {name: zoe@acme.example, since: "2026-05-01T12:00:00Z", by_operator: true}
    BlockChange:
      type: object
      additionalProperties: false
      description: The result of blocking or unblocking a person. Each list has up to 1,000 entries.
      required: [name, leases, tickets]
      properties:
        name: {type: string}
        customer: {type: string, description: "The customer, if the block is limited to one.", x-go-type-skip-optional-pointer: true}
        starts: {type: string, format: date-time, description: When a scheduled block starts. `instances` and `tokens` then say what it will affect.}
        former_start: {type: string, format: date-time, description: "When the block was to start, if the request has moved, cancelled or replaced a scheduled one."}
        leases: {type: integer, format: uint64, minimum: 0, description: The number of revoked leases.}
        tickets: {type: integer, format: uint64, minimum: 0, description: The number of cancelled tickets and offers.}
        instances:
          type: array
          items: {type: string}
          description: The names of the instances in which the person is blocked as a named user.
          x-go-type-skip-optional-pointer: true
        named_users:
          type: array
          items: {type: string}
          description: The names that the person has in those instances.
          x-go-type-skip-optional-pointer: true
        other_names:
          type: array
          items: {type: string}
          description: The other logins and addresses that the block reaches, as far as licet knows them.
          x-go-type-skip-optional-pointer: true
        tokens:
          type: array
          items: {type: string}
          description: The names of the revoked tokens.
          x-go-type-skip-optional-pointer: true
        pools:
          type: array
          items: {type: string}
          description: The pools that had a reservation for the person.
          x-go-type-skip-optional-pointer: true
        kept_leases:
          type: array
          items: {$ref: "#/components/schemas/Lease"}
          description: Borrowed seats, and seats of monitored servers. They keep working, and stay counted.
          x-go-type-skip-optional-pointer: true
        at_risk: {$ref: "#/components/schemas/SeatsAtRisk"}
        warnings:
          type: array
          items: {type: string}
          description: Sentences about what keeps working, and about what is left for you to do.
          x-go-type-skip-optional-pointer: true
      example:
        name: zoe@acme.example
        leases: 1
        tickets: 0
        pools: [design]
    PersonRename:
      type: object
      additionalProperties: false
      required: [name, new_name]
      properties:
        name: {type: string, minLength: 1, maxLength: 254, description: The old login or e-mail address.}
        new_name: {type: string, minLength: 1, maxLength: 254}
        same_person: {type: boolean, description: "Confirms that whatever has the new name already is this person's.", x-go-type-skip-optional-pointer: true}
      example: {name: ann.lee@acme.example, new_name: ann.roy@acme.example}
    PersonRenamed:
      type: object
      additionalProperties: false
      description: The names of the objects that a rename has changed. Each list has up to 1,000 entries.
      required: [name, new_name]
      properties:
        name: {type: string}
        new_name: {type: string}
        pools:
          type: array
          items: {type: string}
          x-go-type-skip-optional-pointer: true
        groups:
          type: array
          items: {type: string}
          x-go-type-skip-optional-pointer: true
        tokens:
          type: array
          items: {type: string}
          x-go-type-skip-optional-pointer: true
        instances:
          type: array
          items: {type: string}
          x-go-type-skip-optional-pointer: true
        blocked: {type: boolean, description: "True if the new name has got the old one's block or last day.", x-go-type-skip-optional-pointer: true}
        tickets: {type: integer, format: uint64, minimum: 0, description: The number of tickets that have ended., x-go-type-skip-optional-pointer: true}
        warnings:
          type: array
          items: {type: string}
          description: Sentences about what keeps working, and about what is left for you to do.
          x-go-type-skip-optional-pointer: true
      example:
        name: ann.lee@acme.example
        new_name: ann.roy@acme.example
        pools: [design]
    Found:
      type: object
      additionalProperties: false
      description: Search results. Each list has at most 25 entries, best match first.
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
        customers:
          type: array
          items: {$ref: "#/components/schemas/FoundCustomer"}
          x-go-type-skip-optional-pointer: true
        contracts:
          type: array
          items: {$ref: "#/components/schemas/ContractName"}
          x-go-type-skip-optional-pointer: true
        groups:
          type: array
          items: {type: string}
          x-go-type: "[]string"
          x-go-type-skip-optional-pointer: true
        resources:
          type: array
          items: {$ref: "#/components/schemas/FoundResource"}
          x-go-type-skip-optional-pointer: true
        more: {type: boolean, description: True if at least one list was truncated.}
      example:
        people:
          - {name: ann@acme.example, leases: 1}
        machines: []
        pools: []
        products: []
        more: false
    DenialList:
      type: object
      additionalProperties: false
      required: [denials, total, people_unserved, people_locked_out]
      properties:
        denials:
          type: array
          items: {$ref: "#/components/schemas/Denial"}
        total: {type: integer, format: uint64, minimum: 0, description: "The number of entries, whatever the `limit`."}
        people_unserved: {type: integer, format: uint64, minimum: 0, description: "The number of people who have neither got a seat nor joined a queue since their denial. It leaves out people whom an administrator has blocked. A mistake in a request, such as an unknown product, counts for an hour."}
        people_locked_out: {type: integer, format: uint64, minimum: 0, description: "How many of these people were denied in the last hour, and not for a mistake in their request."}
        unavailable: {type: boolean, description: "Always omitted, because the list is always available.", x-go-type-skip-optional-pointer: true}
      example:
        denials: []
        total: 0
        people_unserved: 0
        people_locked_out: 0
    Denial:
      type: object
      additionalProperties: false
      description: One person's denials of a product in a pool. The host and the reason are those of the last denial.
      required: [product, code, first, last, times]
      properties:
        user: {type: string, x-go-type-skip-optional-pointer: true}
        client: {type: string, description: The host., x-go-type-skip-optional-pointer: true}
        product: {type: string}
        pool: {type: string, description: Omitted if the request found no pool., x-go-type-skip-optional-pointer: true}
        customer: {type: string, description: "The hosted customer's id, if the caller may list customers.", x-go-type-skip-optional-pointer: true}
        code: {type: string, description: "The reason, such as `pool_full`."}
        detail: {type: string, description: The reason as a sentence., x-go-type-skip-optional-pointer: true}
        facts:
          type: object
          additionalProperties:
            oneOf:
              - {type: integer, format: int64}
              - {type: string}
          x-go-type-skip-optional-pointer: true
        first: {type: string, format: date-time}
        last: {type: string, format: date-time}
        times: {type: integer, format: uint64, minimum: 1, description: The number of denials from `first` to `last`.}
        served: {type: string, format: date-time, description: When the person got a seat of the product afterwards.}
        queued: {type: boolean, description: True if the person joined a queue afterwards., x-go-type-skip-optional-pointer: true}
        has_seat: {type: boolean, description: "True if the person was denied a further seat, and still has one of the product on that host.", x-go-type-skip-optional-pointer: true}
    SearchText:
      type: object
      additionalProperties: false
      required: [q]
      properties:
        q: {type: string, minLength: 1, maxLength: 8000, description: "A license key, a customer's token, words to search for, or an e-mail that has a key, an address or an order in it."}
      example: {q: ann}
    FoundCustomer:
      type: object
      additionalProperties: false
      required: [id, name]
      properties:
        id: {type: string}
        name: {type: string}
        match: {type: string, description: "What has matched, such as `order pay-1`, unless it is the name.", x-go-type-skip-optional-pointer: true}
        exact: {type: boolean, description: True if the text is the whole of what has matched., x-go-type-skip-optional-pointer: true}
        key: {type: integer, format: uint64, minimum: 1, description: The id of the token that has matched., x-go-type-skip-optional-pointer: true}
    FoundResource:
      type: object
      additionalProperties: false
      required: [pool, name]
      properties:
        pool: {type: string}
        name: {type: string, description: "The shared resource's name, or else its number."}
        match: {type: string, description: "The value that has matched, such as `address=192.0.2.5`, unless the name has.", x-go-type-skip-optional-pointer: true}
    FoundPerson:
      type: object
      additionalProperties: false
      required: [name]
      properties:
        name: {type: string}
        customer: {type: string, description: "The hosted customer whose login this is, if you may list customers.", x-go-type-skip-optional-pointer: true}
        display_name: {type: string, description: "The person's full name, from a directory.", x-go-type-skip-optional-pointer: true}
        leases: {type: integer, format: uint64, minimum: 0, x-go-type-skip-optional-pointer: true}
        tickets: {type: integer, format: uint64, minimum: 0, x-go-type-skip-optional-pointer: true}
        last_seen: {type: string, format: date-time, description: "The time of the latest event for one of the person's requests or seats."}
        has_account: {type: boolean, description: True if the person is a named user of an instance., x-go-type-skip-optional-pointer: true}
        listed: {type: boolean, description: True if a group or a pool lists the person., x-go-type-skip-optional-pointer: true}
    FoundMachine:
      type: object
      additionalProperties: false
      required: [name, people]
      properties:
        name: {type: string}
        customer: {type: string, description: "The hosted customer whose machine this is, if you may list customers.", x-go-type-skip-optional-pointer: true}
        people:
          type: array
          items: {type: string}
          description: Up to 25 of the people who requested seats from this machine.
    PersonSummary:
      type: object
      additionalProperties: false
      required: [name, leases, tickets, more, events, since, chances]
      properties:
        name: {type: string}
        display_name: {type: string, description: "The person's full name, from a directory.", x-go-type-skip-optional-pointer: true}
        blocked_as: {type: string, description: "The login or address under which an administrator has blocked the person, if any (rule R7).", x-go-type-skip-optional-pointer: true}
        blocked_from: {type: string, format: date-time, description: "When a scheduled block will end the person's access (rule R8)."}
        block_customer: {type: string, description: "The customer, if that block is limited to one.", x-go-type-skip-optional-pointer: true}
        customers:
          type: array
          items: {type: string}
          description: Up to 25 of the hosted customers who have a user with this name, if you may list customers.
          x-go-type-skip-optional-pointer: true
        similar_names:
          type: array
          items: {type: string}
          description: "If the name has no seats or events: the logins or addresses with some that may be the same person's."
          x-go-type-skip-optional-pointer: true
        scheduled_as: {type: string, description: The login or address under which that block is scheduled., x-go-type-skip-optional-pointer: true}
        groups:
          type: array
          items: {type: string}
          description: The groups in the cluster that list the person, if you may read groups.
          x-go-type-skip-optional-pointer: true
        accounts:
          type: array
          items: {$ref: "#/components/schemas/PersonAccount"}
          description: The person's named-user records, in the instances that you may read.
          x-go-type-skip-optional-pointer: true
        leases:
          type: array
          items: {$ref: "#/components/schemas/Lease"}
        tickets:
          type: array
          items: {$ref: "#/components/schemas/Ticket"}
        more: {type: boolean, description: "True if the person has more than the 1,000 leases or tickets that are listed."}
        events:
          type: array
          items: {$ref: "#/components/schemas/PersonEvent"}
          description: About 20 of the most recent events, newest first.
        since: {type: string, format: date-time, description: The earliest time for which you may see events.}
        previous: {type: integer, format: uint64, minimum: 1, description: The value of `before` for older events. Omitted if there are none., x-go-type-skip-optional-pointer: true}
        incomplete: {type: boolean, description: True if this node is missing some audit entries for the period., x-go-type-skip-optional-pointer: true}
        chances:
          type: array
          items: {$ref: "#/components/schemas/PersonChance"}
          description: Whether the person would get a seat now, for the product that you named and for up to five products that they requested recently.
        products:
          type: array
          items: {type: string}
          description: The products of all pools in your scope, if you may list leases.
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
      description: An event that affected one of a person's seats or requests. Repeated events are merged into one.
      required: [row, time, times, seat]
      properties:
        row: {type: integer, format: uint64, minimum: 1, description: The number of the newest audit entry for the event.}
        time: {type: string, format: date-time}
        times: {type: integer, format: uint64, minimum: 1, description: How many times the event occurred.}
        seat: {$ref: "#/components/schemas/AuditSeat"}
        by: {type: string, description: "The person or token that ended the lease or ticket, if it wasn't the holder.", x-go-type-skip-optional-pointer: true}
        note: {type: string, description: The reason that they gave for ending it., x-go-type-skip-optional-pointer: true}
        detail: {type: string, description: Why the request was denied., x-go-type-skip-optional-pointer: true}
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
      description: What would happen if the person repeated their last request for a product now (rule K7). If they have never requested the product, licet checks a request for one seat from any pool.
      required: [product, granted]
      properties:
        product: {type: string}
        pool: {type: string, description: The pool that would grant or deny the request. Omitted if none of the pools that you may see has the product., x-go-type-skip-optional-pointer: true}
        client: {type: string, description: The host that the last request came from., x-go-type-skip-optional-pointer: true}
        project: {type: string, x-go-type-skip-optional-pointer: true}
        count: {type: integer, format: uint64, minimum: 0, x-go-type-skip-optional-pointer: true}
        borrow_days: {type: integer, format: uint32, minimum: 0, x-go-type-skip-optional-pointer: true}
        granted: {type: boolean, description: True if the request would be granted.}
        code: {type: string, description: The error code of the denial., pattern: "^[a-z][a-z_]*$", x-go-type-skip-optional-pointer: true}
        detail: {type: string, description: Why the request would be denied., x-go-type-skip-optional-pointer: true}
        facts:
          type: object
          additionalProperties:
            oneOf:
              - {type: integer, format: int64}
              - {type: string}
          x-go-type-skip-optional-pointer: true
        other_pool: {type: string, description: "Another pool that has a seat for the person, if the pool that they requested has none.", x-go-type-skip-optional-pointer: true}
    Restriction:
      type: object
      additionalProperties: false
      description: "Access rules that say who may check out seats. Without any rules, everybody may. As soon as there is one include rule, a request that matches no include rule is denied. Exclude rules override include rules, with one exception: a user who is included by name is allowed even if their domain is excluded. The same entry can't be both included and excluded. Each list holds up to 1,000 entries and is empty by default (rule P5)."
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
      description: A list of up to 1,000 domains, e-mail addresses, users, groups, machines or networks (rule W1).
      type: array
      maxItems: 1000
      items: {$ref: "#/components/schemas/Line"}
      x-go-type: "[]string"
      x-go-type-skip-optional-pointer: true
    Guests:
      type: object
      additionalProperties: false
      description: The guests of one product. They may use it even if they are on no allow list, or their domain is excluded. Other exclusions still apply. A guest is denied all other products of the pool, including those that it gains later, unless they are a guest of those too (rule P13).
      required: [product, users]
      properties:
        product: {$ref: "#/components/schemas/Name"}
        users: {$ref: "#/components/schemas/Entries"}
    Reservation:
      type: object
      additionalProperties: false
      description: Seats of a product that only certain users can check out. A reservation must list at least one user, domain, group, machine or network. A user can use all reservations that have an entry for them, so the order doesn't matter. Everybody else shares the remaining seats (rule P7).
      required: [name, seats]
      properties:
        name: {$ref: "#/components/schemas/Name"}
        seats: {type: integer, format: uint64, minimum: 1, maximum: 1000000000, description: "The number of seats to reserve, or units if the pool counts units. All reservations together must fit within the product's cap and the pool's size."}
        users: {$ref: "#/components/schemas/Entries"}
        domains: {$ref: "#/components/schemas/Entries"}
        groups: {$ref: "#/components/schemas/Entries"}
        machines: {$ref: "#/components/schemas/Entries"}
        networks: {$ref: "#/components/schemas/Entries"}
    SeatLimit:
      type: object
      additionalProperties: false
      description: The maximum number of seats that certain users can have at once, counting both leases and offers. A limit that lists no users, domains, groups, machines or networks applies to everybody, and must then have `each` set to `person` or `machine` (rule W3). For a counted product, a limit has `uses` in place of `seats` (rule X6).
      required: [name]
      properties:
        name: {$ref: "#/components/schemas/Name"}
        seats: {type: integer, format: uint64, minimum: 1, maximum: 1000000000, description: "The maximum number of seats, or units if the pool counts units.", x-go-type-skip-optional-pointer: true}
        uses: {type: integer, format: uint64, minimum: 1, maximum: 1000000000, description: "The maximum number of uses of the counted `product` in a calendar month, in place of `seats`.", x-go-type-skip-optional-pointer: true}
        product: {type: string, minLength: 1, maxLength: 64, pattern: "^[A-Za-z0-9][A-Za-z0-9._-]*$", description: "The product that the limit applies to. By default, the limit counts all of the pool's products together.", x-go-type-skip-optional-pointer: true}
        each: {type: string, minLength: 1, maxLength: 7, pattern: ^(person|machine|group)$, description: "Set to `person`, `machine` or `group` to apply the limit to each user, machine or group separately. By default, everybody who matches shares one total. With `group`, the limit must list groups and nothing else. If several limits have the same `each` and `product`, the first one that matches applies, so put exceptions first.", x-go-type-skip-optional-pointer: true}
        users: {$ref: "#/components/schemas/Entries"}
        domains: {$ref: "#/components/schemas/Entries"}
        groups: {$ref: "#/components/schemas/Entries"}
        machines: {$ref: "#/components/schemas/Entries"}
        networks: {$ref: "#/components/schemas/Entries"}
    PoolProduct:
      type: object
      additionalProperties: false
      description: The settings of one product in a pool. All of them are optional.
      properties:
        cap: {type: integer, format: uint64, minimum: 0, maximum: 1000000000, description: "The maximum number of seats of this product that can be in use at once, or units if the pool counts units. The default, 0, means that only the pool's size limits the product (rule P2).", x-go-type-skip-optional-pointer: true}
        max_checkout_days: {type: integer, format: uint32, minimum: 0, maximum: 3650, description: "The maximum number of days for which a seat of this product can be borrowed for offline use. The default, 0, turns borrowing off (rule P4).", x-go-type-skip-optional-pointer: true}
        low_water: {type: integer, format: uint64, minimum: 0, maximum: 1000000000, description: "The number of seats of this product that can't be borrowed, so that they stay available to users who are online. The default, 0, lets users borrow all seats (rule K4).", x-go-type-skip-optional-pointer: true}
        standby:
          type: object
          maxProperties: 64
          additionalProperties: {type: integer, format: uint64, minimum: 0, maximum: 1000}
          description: "The number of standby seats for each site, such as `{lyon: 3}`. The site's node keeps that many free seats, and grants them while a network partition isolates it. At other times, anybody who needs them gets them. The pool needs a partition grace period (`ride_out`). By default there are none (rule S8)."
          x-go-type-skip-optional-pointer: true
        seat: {type: string, minLength: 1, maxLength: 64, pattern: "^[A-Za-z0-9][A-Za-z0-9._-]*$", description: "What counts as one seat: `session` (each running program), `person_machine` (one user on one machine), `person` or `machine`. Defaults to what the contract says. A pool can count more strictly than its contract, but never more generously (rule H2).", x-go-type-skip-optional-pointer: true}
        sessions: {type: integer, format: uint32, minimum: 0, maximum: 10000, description: "The maximum number of sessions (running programs) that can share one seat. It can't exceed what the contract allows. The default, 0, uses the contract's limit (rule H2).", x-go-type-skip-optional-pointer: true}
        idle_after: {type: integer, format: uint32, minimum: 10, maximum: 31622400, description: "The idle timeout for this product, in seconds: how long a program can go unused before licet may reclaim its seat. Defaults to the pool's `idle_after`.", x-go-type-skip-optional-pointer: true}
        restriction: {$ref: "#/components/schemas/Restriction"}
        borrow_restriction: {$ref: "#/components/schemas/Restriction"}
        reservations:
          type: array
          maxItems: 64
          items: {$ref: "#/components/schemas/Reservation"}
          description: Up to 64 reservations, each of which sets seats of this product aside for certain users. By default, no seats are reserved.
          x-go-type-skip-optional-pointer: true
    OwnSeat:
      type: object
      additionalProperties: false
      description: One shared resource in a resource pool, such as a test rig. It needs a name or a number (rules V6, V7).
      properties:
        number: {type: integer, format: uint32, minimum: 1, maximum: 10000, description: "The resource's number, starting at 1. By default, a resource that the pool already has under this name keeps its number, and a new one gets the lowest free number.", x-go-type-skip-optional-pointer: true}
        name: {type: string, minLength: 1, maxLength: 64, pattern: "^[A-Za-z0-9][A-Za-z0-9._-]*$", description: "The resource's name, which requests can use to ask for it. The name can't consist of digits only. By default, the resource has only a number.", x-go-type-skip-optional-pointer: true}
        values:
          type: object
          maxProperties: 32
          additionalProperties: {type: string, minLength: 1, maxLength: 500}
          description: Up to 32 key-value pairs that are passed to the job that gets the resource, such as its address. A key starts with a letter and contains only letters, digits and underscores. Keys must differ by more than case, and `name` is not allowed as a key. A checkout can select by them with `where`. A client token sees the values only when it checks out the resource. By default, there are none.
          x-go-type-skip-optional-pointer: true
        out_of_service: {type: string, minLength: 0, maxLength: 500, description: "The reason why the resource is out of service. While this is set, licet grants the resource to nobody. An empty string puts the resource back into service. If you omit the field, the resource keeps its current state."}
        id: {type: integer, format: uint64, minimum: 1, maximum: 281474976710656, description: "The permanent id that licet gives a resource with a name or values (rule V12). You need it only to rename the resource, since one with another name is otherwise a new resource.", x-go-type-skip-optional-pointer: true}
    PoolDefinition:
      type: object
      additionalProperties: false
      description: "The definition of a pool: how many seats it has, of which products, and who may use them (rules P1 to P7). Durations are in seconds. In a pool file, you can also write them with a unit, such as `90s`, `30m`, `4h` or `7d`."
      required: [name, contract, size, products]
      properties:
        name: {$ref: "#/components/schemas/Name"}
        contract: {$ref: "#/components/schemas/ContractName"}
        more_contracts:
          type: array
          maxItems: 255
          items: {$ref: "#/components/schemas/ContractName"}
          description: Up to 255 additional contracts from the same vendor. Their seats are added to the seats of `contract`, in whatever order you list them. By default, there are none (rule U1).
          x-go-type-skip-optional-pointer: true
        size: {type: integer, format: uint64, minimum: 1, maximum: 1000000000, description: "The maximum number of seats that can be in use at once, across all products. If the products cost units, the size is a number of units (rule U2). With `follow`, you can leave it out."}
        shared: {type: boolean, default: false, description: "If true, no seats are allocated to this pool. It uses whatever seats of the contract are neither allocated to other pools nor in use. Defaults to false, which allocates the pool's seats to it, so that no other pool can use them (rule P1).", x-go-type-skip-optional-pointer: true}
        valid_until: {type: string, format: date-time, description: "When the pool expires, as an RFC 3339 time. A pool file also accepts a date, which includes that whole day. By default, and at the latest, the pool expires with its contract. Other pools can then have its seats (rule P3).", minLength: 20, maxLength: 35}
        follow: {type: boolean, description: "If true, licet keeps the pool's size, contracts and products equal to what the customer has bought from the vendor. Send 0 as the `size`, or leave it out. Any other definition ends following if it changes the size, the contracts or the list of products. If an API request omits the field, an existing pool keeps its setting (rule P11)."}
        fixed: {type: boolean, description: "If true, only operators may change the pool's size, expiry and contracts, or delete it. Use it for the pools of hosted customers. Defaults to false for a new pool. If an API request omits the field, an existing pool keeps its setting (rule M5)."}
        site: {type: string, minLength: 1, maxLength: 64, pattern: "^[A-Za-z0-9][A-Za-z0-9._-]*$", description: "The site that the pool or instance belongs to. Site operators of this site may then manage it. By default, it belongs to no site, and a token that is limited to a site can't access it.", x-go-type-skip-optional-pointer: true}
        note: {type: string, minLength: 1, maxLength: 500, description: "A one-line note for administrators, up to 500 bytes. Empty by default.", x-go-type-skip-optional-pointer: true}
        order: {type: integer, format: uint32, minimum: 0, maximum: 1000000, description: "The pool's position in the search order for checkouts that don't name a pool. licet tries position 1 first. The default, 0, puts the pool after all pools that have a position (rule K8).", x-go-type-skip-optional-pointer: true}
        products:
          type: object
          minProperties: 1
          maxProperties: 4000
          additionalProperties: {$ref: "#/components/schemas/PoolProduct"}
          description: The products that the pool serves, as a map from product name to that product's settings. A pool has between 1 and 4,000 products.
        seats:
          type: array
          maxItems: 1000
          items: {$ref: "#/components/schemas/OwnSeat"}
          description: For a resource pool, the list of its shared resources, up to 1,000. If any resource has a name or values, `size` must equal the length of the list. By default, the resources are only numbered, from 1 to `size`. If an API request omits the field, an existing pool keeps its list (rule V6).
          x-go-type-skip-optional-pointer: true
        restriction: {$ref: "#/components/schemas/Restriction"}
        guests:
          type: array
          maxItems: 1000
          items: {$ref: "#/components/schemas/Guests"}
          x-omitempty: false
          x-omitzero: true
          description: The users who may use only certain products, such as contractors. By default, there are none. If an API request omits the field, an existing pool keeps its guests, and an empty list removes them (rule P13).
          x-go-type-skip-optional-pointer: true
        limits:
          type: array
          maxItems: 1000
          items: {$ref: "#/components/schemas/SeatLimit"}
          description: Up to 1,000 limits on how many seats certain users, machines or groups can have at once. By default, there are no limits.
          x-go-type-skip-optional-pointer: true
        trust_caller_groups: {type: boolean, description: "If true, the pool trusts the groups that a client sends with its request. Otherwise, only the groups stored in the cluster and the groups in the caller's token or sign-in count. Defaults to false for a new pool. If an API request omits the field, an existing pool keeps its setting (rule W2)."}
        login_domain: {type: string, minLength: 1, maxLength: 254, description: "The e-mail domain of your users' login names. With `acme.example`, licet treats the login `ann` and the address `ann@acme.example` as the same user. It defaults to the login domain of the cluster or the hosted customer. Without any, `ann` admits only that login, but excludes `ann` at any domain (rule W1).", x-go-type-skip-optional-pointer: true}
        queue_limit: {type: integer, format: uint32, minimum: 0, maximum: 10000, description: "The maximum number of requests that can wait in the pool's queue. 0 turns the queue off. The default is 1,000 for a pool file, `licet pool create` and the console, and 0 in the HTTP API.", x-go-type-skip-optional-pointer: true}
        queue_limit_each: {type: integer, format: uint32, minimum: 0, maximum: 10000, description: "The maximum number of requests that one user can have in the queue. The default, 0, means that only `queue_limit` applies (rule Q5).", x-go-type-skip-optional-pointer: true}
        pass_for: {type: integer, format: uint32, minimum: 0, maximum: 2592000, description: "How long smaller requests may overtake a queued request that needs more seats than are free, in seconds. Once a request has waited this long, nobody overtakes it. The default, 0, serves the queue strictly in order (rule Q6).", x-go-type-skip-optional-pointer: true}
        max_head_start: {type: integer, format: uint32, minimum: 0, maximum: 2592000, description: "The highest priority that any caller may request, in seconds. A request with a priority (`head_start`) is queued as if it had arrived that many seconds earlier. The default, 0, allows no priority. A client token can have a higher maximum of its own (rule Q8).", x-go-type-skip-optional-pointer: true}
        offer_ttl: {type: integer, format: uint32, minimum: 1, maximum: 2592000, description: "How long licet holds the seats that it offers to a queued request, in seconds. If the offer isn't claimed in time, the seats go to the next request. Defaults to 60.", x-go-type-skip-optional-pointer: true}
        ticket_ttl: {type: integer, format: uint32, minimum: 10, maximum: 2592000, description: "How long a request stays in the queue after its client last kept the ticket alive, in seconds. Defaults to 120.", x-go-type-skip-optional-pointer: true}
        mail_offers: {type: boolean, default: false, description: "If true, licet e-mails users when it offers them a seat, provided that their user name is an e-mail address. This requires an `offer_ttl` of at least 600 seconds. Defaults to false.", x-go-type-skip-optional-pointer: true}
        ttl_default: {type: integer, format: uint32, minimum: 10, maximum: 2592000, description: "The lease time (TTL) for checkouts that don't request one, in seconds. A lease expires unless it is renewed within this time, which frees the seat of a crashed program. Defaults to 300, or to `ttl_min` or `ttl_max` if 300 is outside that range.", x-go-type-skip-optional-pointer: true}
        ttl_min: {type: integer, format: uint32, minimum: 10, maximum: 2592000, description: "The shortest lease time (TTL) that a checkout or renewal may request, in seconds. Defaults to 30.", x-go-type-skip-optional-pointer: true}
        ttl_max: {type: integer, format: uint32, minimum: 10, maximum: 2592000, description: "The longest lease time (TTL) that a checkout or renewal may request, in seconds. Defaults to 86400 (one day).", x-go-type-skip-optional-pointer: true}
        linger: {type: integer, format: uint32, minimum: 0, maximum: 86400, description: "How long a seat stays reserved for its user after check-in, in seconds. The default, 0, frees the seat at once.", x-go-type-skip-optional-pointer: true}
        ride_out: {type: integer, format: uint32, minimum: 0, maximum: 604800, description: "The partition grace period, in seconds: how long users keep their seats while a network partition isolates their site. If the site loses power instead, its seats stay in use for the same time. With 0, users keep their seats only until their leases expire. The default is 4 hours for a pool file, `licet pool create` and the console if the cluster has several sites. Otherwise, and in the HTTP API, it is 0 (rule S1).", x-go-type-skip-optional-pointer: true}
        idle_after: {type: integer, format: uint32, minimum: 0, maximum: 31622400, description: "The idle timeout, in seconds: how long a program can go unused before licet reclaims its seat for a queued request. The user is warned first. The timeout must be at least 10 seconds, and a longer `idle_minutes` in the contract overrides it. The default, 0, never reclaims seats (rule L1).", x-go-type-skip-optional-pointer: true}
        idle_always: {type: boolean, default: false, description: "If true, licet reclaims idle seats even if no request is waiting for them. This requires `idle_after` on the pool or on one of its products. Defaults to false (rule L3).", x-go-type-skip-optional-pointer: true}
      example:
        name: design
        contract: acme-2026
        size: 10
        products:
          cad: {cap: 3, max_checkout_days: 7}
          viewer: {}
        queue_limit: 100
    PoolRequest:
      type: object
      additionalProperties: false
      description: The definition of a pool in a request, with all fields of `PoolDefinition`. It needs a size, unless `follow` is true.
      required: [name, contract, products]
      properties:
        name: {$ref: "#/components/schemas/Name"}
        contract: {$ref: "#/components/schemas/ContractName"}
        more_contracts:
          type: array
          maxItems: 255
          items: {$ref: "#/components/schemas/ContractName"}
          description: Up to 255 additional contracts from the same vendor. Their seats are added to the seats of `contract`, in whatever order you list them. By default, there are none (rule U1).
          x-go-type-skip-optional-pointer: true
        size: {type: integer, format: uint64, maximum: 1000000000, description: "The maximum number of seats that can be in use at once, across all products. If the products cost units, the size is a number of units (rule U2). With `follow`, you can leave it out.", minimum: 0, x-go-type-skip-optional-pointer: true}
        shared: {type: boolean, default: false, description: "If true, no seats are allocated to this pool. It uses whatever seats of the contract are neither allocated to other pools nor in use. Defaults to false, which allocates the pool's seats to it, so that no other pool can use them (rule P1).", x-go-type-skip-optional-pointer: true}
        valid_until: {type: string, format: date-time, description: "When the pool expires, as an RFC 3339 time. A pool file also accepts a date, which includes that whole day. By default, and at the latest, the pool expires with its contract. Other pools can then have its seats (rule P3).", minLength: 20, maxLength: 35}
        follow: {type: boolean, description: "If true, licet keeps the pool's size, contracts and products equal to what the customer has bought from the vendor. Send 0 as the `size`, or leave it out. Any other definition ends following if it changes the size, the contracts or the list of products. If an API request omits the field, an existing pool keeps its setting (rule P11)."}
        fixed: {type: boolean, description: "If true, only operators may change the pool's size, expiry and contracts, or delete it. Use it for the pools of hosted customers. Defaults to false for a new pool. If an API request omits the field, an existing pool keeps its setting (rule M5)."}
        site: {type: string, minLength: 1, maxLength: 64, pattern: "^[A-Za-z0-9][A-Za-z0-9._-]*$", description: "The site that the pool or instance belongs to. Site operators of this site may then manage it. By default, it belongs to no site, and a token that is limited to a site can't access it.", x-go-type-skip-optional-pointer: true}
        note: {type: string, minLength: 1, maxLength: 500, description: "A one-line note for administrators, up to 500 bytes. Empty by default.", x-go-type-skip-optional-pointer: true}
        order: {type: integer, format: uint32, minimum: 0, maximum: 1000000, description: "The pool's position in the search order for checkouts that don't name a pool. licet tries position 1 first. The default, 0, puts the pool after all pools that have a position (rule K8).", x-go-type-skip-optional-pointer: true}
        products:
          type: object
          minProperties: 1
          maxProperties: 4000
          additionalProperties: {$ref: "#/components/schemas/PoolProduct"}
          description: The products that the pool serves, as a map from product name to that product's settings. A pool has between 1 and 4,000 products.
        seats:
          type: array
          maxItems: 1000
          items: {$ref: "#/components/schemas/OwnSeat"}
          description: For a resource pool, the list of its shared resources, up to 1,000. If any resource has a name or values, `size` must equal the length of the list. By default, the resources are only numbered, from 1 to `size`. If an API request omits the field, an existing pool keeps its list (rule V6).
          x-go-type-skip-optional-pointer: true
        restriction: {$ref: "#/components/schemas/Restriction"}
        guests:
          type: array
          maxItems: 1000
          items: {$ref: "#/components/schemas/Guests"}
          x-omitempty: false
          x-omitzero: true
          description: The users who may use only certain products, such as contractors. By default, there are none. If an API request omits the field, an existing pool keeps its guests, and an empty list removes them (rule P13).
          x-go-type-skip-optional-pointer: true
        limits:
          type: array
          maxItems: 1000
          items: {$ref: "#/components/schemas/SeatLimit"}
          description: Up to 1,000 limits on how many seats certain users, machines or groups can have at once. By default, there are no limits.
          x-go-type-skip-optional-pointer: true
        trust_caller_groups: {type: boolean, description: "If true, the pool trusts the groups that a client sends with its request. Otherwise, only the groups stored in the cluster and the groups in the caller's token or sign-in count. Defaults to false for a new pool. If an API request omits the field, an existing pool keeps its setting (rule W2)."}
        login_domain: {type: string, minLength: 1, maxLength: 254, description: "The e-mail domain of your users' login names. With `acme.example`, licet treats the login `ann` and the address `ann@acme.example` as the same user. It defaults to the login domain of the cluster or the hosted customer. Without any, `ann` admits only that login, but excludes `ann` at any domain (rule W1).", x-go-type-skip-optional-pointer: true}
        queue_limit: {type: integer, format: uint32, minimum: 0, maximum: 10000, description: "The maximum number of requests that can wait in the pool's queue. 0 turns the queue off. The default is 1,000 for a pool file, `licet pool create` and the console, and 0 in the HTTP API.", x-go-type-skip-optional-pointer: true}
        queue_limit_each: {type: integer, format: uint32, minimum: 0, maximum: 10000, description: "The maximum number of requests that one user can have in the queue. The default, 0, means that only `queue_limit` applies (rule Q5).", x-go-type-skip-optional-pointer: true}
        pass_for: {type: integer, format: uint32, minimum: 0, maximum: 2592000, description: "How long smaller requests may overtake a queued request that needs more seats than are free, in seconds. Once a request has waited this long, nobody overtakes it. The default, 0, serves the queue strictly in order (rule Q6).", x-go-type-skip-optional-pointer: true}
        max_head_start: {type: integer, format: uint32, minimum: 0, maximum: 2592000, description: "The highest priority that any caller may request, in seconds. A request with a priority (`head_start`) is queued as if it had arrived that many seconds earlier. The default, 0, allows no priority. A client token can have a higher maximum of its own (rule Q8).", x-go-type-skip-optional-pointer: true}
        offer_ttl: {type: integer, format: uint32, minimum: 1, maximum: 2592000, description: "How long licet holds the seats that it offers to a queued request, in seconds. If the offer isn't claimed in time, the seats go to the next request. Defaults to 60.", x-go-type-skip-optional-pointer: true}
        ticket_ttl: {type: integer, format: uint32, minimum: 10, maximum: 2592000, description: "How long a request stays in the queue after its client last kept the ticket alive, in seconds. Defaults to 120.", x-go-type-skip-optional-pointer: true}
        mail_offers: {type: boolean, default: false, description: "If true, licet e-mails users when it offers them a seat, provided that their user name is an e-mail address. This requires an `offer_ttl` of at least 600 seconds. Defaults to false.", x-go-type-skip-optional-pointer: true}
        ttl_default: {type: integer, format: uint32, minimum: 10, maximum: 2592000, description: "The lease time (TTL) for checkouts that don't request one, in seconds. A lease expires unless it is renewed within this time, which frees the seat of a crashed program. Defaults to 300, or to `ttl_min` or `ttl_max` if 300 is outside that range.", x-go-type-skip-optional-pointer: true}
        ttl_min: {type: integer, format: uint32, minimum: 10, maximum: 2592000, description: "The shortest lease time (TTL) that a checkout or renewal may request, in seconds. Defaults to 30.", x-go-type-skip-optional-pointer: true}
        ttl_max: {type: integer, format: uint32, minimum: 10, maximum: 2592000, description: "The longest lease time (TTL) that a checkout or renewal may request, in seconds. Defaults to 86400 (one day).", x-go-type-skip-optional-pointer: true}
        linger: {type: integer, format: uint32, minimum: 0, maximum: 86400, description: "How long a seat stays reserved for its user after check-in, in seconds. The default, 0, frees the seat at once.", x-go-type-skip-optional-pointer: true}
        ride_out: {type: integer, format: uint32, minimum: 0, maximum: 604800, description: "The partition grace period, in seconds: how long users keep their seats while a network partition isolates their site. If the site loses power instead, its seats stay in use for the same time. With 0, users keep their seats only until their leases expire. The default is 4 hours for a pool file, `licet pool create` and the console if the cluster has several sites. Otherwise, and in the HTTP API, it is 0 (rule S1).", x-go-type-skip-optional-pointer: true}
        idle_after: {type: integer, format: uint32, minimum: 0, maximum: 31622400, description: "The idle timeout, in seconds: how long a program can go unused before licet reclaims its seat for a queued request. The user is warned first. The timeout must be at least 10 seconds, and a longer `idle_minutes` in the contract overrides it. The default, 0, never reclaims seats (rule L1).", x-go-type-skip-optional-pointer: true}
        idle_always: {type: boolean, default: false, description: "If true, licet reclaims idle seats even if no request is waiting for them. This requires `idle_after` on the pool or on one of its products. Defaults to false (rule L3).", x-go-type-skip-optional-pointer: true}
      example:
        name: design
        contract: acme-2026
        size: 10
        products:
          cad: {cap: 3, max_checkout_days: 7}
          viewer: {}
        queue_limit: 100
    PoolState:
      description: The state of a pool. An `active` pool grants seats. An `inactive` pool grants none until you activate it (rule P6). An `ended` pool has expired, and grants none until you extend `valid_until` or the contract. A `deleting` pool disappears once its leases and tickets have ended.
      type: string
      enum: [inactive, active, ended, deleting]
    StandbySeats:
      type: object
      additionalProperties: false
      description: The standby seats of one product at one site (rule S8).
      required: [product, site, ready, unconfirmed]
      properties:
        product: {type: string, description: "The product's name."}
        site: {type: string, description: "The site's name."}
        ready: {type: integer, format: uint64, minimum: 0, description: "The seats that the site's node could grant if it were isolated now."}
        unconfirmed: {type: integer, format: uint64, minimum: 0, description: "The seats that may be in use, because their node is unreachable or has just restarted."}
      example: {product: cad, site: lyon, ready: 3, unconfirmed: 0}
    ProductUse:
      type: object
      additionalProperties: false
      description: The current usage of one product in a pool.
      required: [used, offered, borrowed, waiting]
      properties:
        used: {type: integer, format: uint64, minimum: 0, description: "The seats in use, including offered and lingering seats."}
        offered: {type: integer, format: uint64, minimum: 0, description: The seats that are offered to queued requests and not claimed yet.}
        lingering: {type: integer, format: uint64, minimum: 0, description: "The seats that were checked in, and are kept for their users. Omitted in responses to writes.", x-go-type-skip-optional-pointer: true}
        borrowed: {type: integer, format: uint64, minimum: 0, description: The seats that are borrowed.}
        cost: {type: integer, format: uint64, minimum: 1, description: "The number of units that a new seat costs, if the product costs units (rule U2).", x-go-type-skip-optional-pointer: true}
        waiting: {type: integer, format: uint64, minimum: 0, description: The number of queued requests.}
        free: {type: integer, format: uint64, minimum: 0, description: The number of seats that a user without a reservation could check out now (rule P9). Omitted in responses to writes.}
        reserved: {type: integer, format: uint64, minimum: 0, description: The reserved seats that are not in use. Omitted in responses to writes., x-go-type-skip-optional-pointer: true}
        none_free: {$ref: "#/components/schemas/NoneFree"}
        dropped: {type: boolean, description: "True if the pool follows its contracts, and none of them grants the product any more. The pool keeps the product's rules for a later purchase. Omitted in responses to writes.", x-go-type-skip-optional-pointer: true}
        counted: {type: boolean, description: True if the product is sold by uses and has no seats. Omitted in responses to writes., x-go-type-skip-optional-pointer: true}
        capacity: {type: integer, format: uint64, minimum: 0, description: The number of seats or units of this product that can be in use while other pools keep what they have (rule P9). Omitted in responses to writes.}
        limited_by: {$ref: "#/components/schemas/LimitedBy"}
    NoneFree: {description: "The reason why `free` is 0. `inactive`: the pool is not active. `not_started`: the contract hasn't started. `ended`: the pool or contract has expired. `not_granted`: the contract doesn't include the product. `promised`: the seats are allocated to other pools. `too_small`: the pool has fewer units than one seat costs. `reserved`, `offered` or `in_use`: the seats are reserved, offered or in use. `standby`: they are standby seats of an unreachable or restarted node. `other_pools`: other pools are using the contract's seats. `overdrawn`: more seats are in use than the contract grants. `share`: the site's quota is used up. `out_of_service`: the resources are out of service. `stale`: the data from the monitored server is out of date. `queue`: the seats are held for a queued request. `suspended`: the pool's customer is suspended. Later versions may add other values.", type: string, pattern: "^[a-z][a-z_]*$", x-go-type: string, x-go-type-skip-optional-pointer: true}
    LimitedBy: {description: "The reason why `capacity` is less than the pool's size or the product's cap. `not_started`, `ended`, `not_granted`, `promised`, `other_pools`, `share` and `out_of_service` mean the same as in `none_free`. `caps` means that the products' caps add up to less than the size. Later versions may add other values.", type: string, pattern: "^[a-z][a-z_]*$", x-go-type: string, x-go-type-skip-optional-pointer: true}
    PoolLoss:
      type: object
      additionalProperties: false
      description: A pool that would lose capacity, or be left without a free seat, because of a change (rule P9). A pool that is changed itself is listed only if more seats are in use than it would have afterwards.
      required: [pool, from, to, used, stops]
      properties:
        pool: {$ref: "#/components/schemas/Name"}
        product: {type: string, description: The affected product. Omitted if the entry is about the whole pool., x-go-type-skip-optional-pointer: true}
        at: {type: string, format: date-time, description: "When the loss takes effect, which is the start of a pending contract revision. Omitted if it takes effect at once."}
        from: {type: integer, format: uint64, minimum: 0, description: The capacity before the change.}
        to: {type: integer, format: uint64, minimum: 0, description: "The capacity after the change, assuming that usage in all pools stays the same."}
        used: {type: integer, format: uint64, minimum: 0, description: The seats or units in use now.}
        units: {type: boolean, description: True if the numbers count units instead of seats (rule U2)., x-go-type-skip-optional-pointer: true}
        stops: {type: boolean, description: True if no seat would be free after the change.}
        why: {type: string, description: "The reason, with the same values as `limited_by` and `none_free`. Omitted if the reason is the pool's size or cap.", x-go-type-skip-optional-pointer: true}
    PoolLimitUse:
      type: object
      additionalProperties: false
      required: [limits]
      properties:
        limits:
          type: object
          additionalProperties: {$ref: "#/components/schemas/SeatLimitUse"}
          description: The use of each limit, by its name.
    SeatLimitUse:
      type: object
      additionalProperties: false
      description: The use of a limit. If the limit has `each`, this is the use of its fullest user, host or group.
      required: [used, full]
      properties:
        used: {type: integer, format: uint64, minimum: 0, description: The seats or units that are in use or offered.}
        fullest: {type: string, description: "That user, host or group.", x-go-type-skip-optional-pointer: true}
        full: {type: integer, format: uint64, minimum: 0, description: "The number of users, hosts or groups that have reached the limit."}
    PoolUse:
      type: object
      additionalProperties: false
      description: The current usage of a pool.
      required: [used, offered, waiting, products]
      properties:
        used: {type: integer, format: uint64, minimum: 0, description: "The seats in use, including offered and lingering seats."}
        offered: {type: integer, format: uint64, minimum: 0, description: The seats that are offered to queued requests and not claimed yet.}
        offered_seats:
          type: array
          items: {type: integer, format: uint32, minimum: 1}
          x-go-type: "[]uint32"
          description: The numbers of the shared resources that are offered (rule V10). Omitted in responses to writes.
          x-go-type-skip-optional-pointer: true
        held_back_seats:
          type: array
          items: {type: integer, format: uint32, minimum: 1}
          x-go-type: "[]uint32"
          description: The numbers of the unused resources that are kept for waiting requests. Omitted in responses to writes.
          x-go-type-skip-optional-pointer: true
        waiting: {type: integer, format: uint64, minimum: 0, description: The number of queued requests.}
        free: {type: integer, format: uint64, minimum: 0, description: The largest number of seats of any one product that a user without a reservation could check out now (rule P9). Omitted in responses to writes.}
        capacity: {type: integer, format: uint64, minimum: 0, description: The number of seats or units that can be in use while other pools keep what they have (rule P9). Omitted in responses to writes.}
        limited_by: {$ref: "#/components/schemas/LimitedBy"}
        standby:
          type: array
          items: {$ref: "#/components/schemas/StandbySeats"}
          description: The standby seats, which don't count as in use. Omitted in lists and in responses to writes.
          x-go-type-skip-optional-pointer: true
        products:
          type: object
          additionalProperties: {$ref: "#/components/schemas/ProductUse"}
          description: The usage of each product, by product name.
    Pool:
      type: object
      additionalProperties: false
      description: A pool, with its definition, state and current usage.
      required: [definition, revision, state, created, use]
      properties:
        definition: {$ref: "#/components/schemas/PoolDefinition"}
        revision: {description: "The pool's revision, for `If-Match` (rule E4). It is the number of the audit entry that last changed the definition, or 0 if that change was made by a version of licet without revisions.", type: integer, format: uint64, minimum: 0}
        company_domain: {type: string, description: "The login domain of the cluster or the hosted customer, which `login_domain` overrides.", x-go-type-skip-optional-pointer: true}
        sold_to: {type: string, description: "The name of the pool's hosted customer. Only the vendor's staff get it. Omitted in responses to writes.", x-go-type-skip-optional-pointer: true}
        state: {$ref: "#/components/schemas/PoolState"}
        created: {type: string, format: date-time}
        ends: {type: string, format: date-time, description: "The latest time at which the pool's leases expire (rules C5, P3). Omitted in responses to writes."}
        expiry: {type: string, format: date-time, description: "The expiry date of the contract with which the pool expires. The grace period follows it, until `ends` at the latest. Omitted in responses to writes."}
        units: {type: string, description: "The product whose units the pool counts. If this is set, the pool's size, caps, reservations and usage are in units (rule U2).", x-go-type-skip-optional-pointer: true}
        supply: {$ref: "#/components/schemas/PoolSupply"}
        shrinks: {$ref: "#/components/schemas/PoolShrinking"}
        watch: {$ref: "#/components/schemas/Watch"}
        maintenance:
          type: array
          items: {$ref: "#/components/schemas/Maintenance"}
          description: The maintenance windows that are planned or in progress, by their beginning (rule V14).
          x-go-type-skip-optional-pointer: true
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
    Maintenance:
      type: object
      additionalProperties: false
      description: A time in which a pool, or some of its shared resources, are out of service (rule V14). A single checkout, claim or renewal returns the first window that concerns its lease from 24 hours beforehand, without `where` and `seat_numbers`.
      required: [id, from, until, reason]
      properties:
        id: {type: integer, format: uint64, minimum: 1}
        from: {type: string, format: date-time}
        until: {type: string, format: date-time}
        reason: {type: string}
        in_progress: {type: boolean, x-go-type-skip-optional-pointer: true}
        whole_pool: {type: boolean, description: True unless the window covers only certain resources., x-go-type-skip-optional-pointer: true}
        where: {type: string, description: "The selection that it covers, such as `site=lyon`.", x-go-type-skip-optional-pointer: true}
        seat_numbers:
          type: array
          items: {type: integer, format: uint32, minimum: 1}
          x-go-type: "[]uint32"
          description: The numbers of the resources that it covers. Omitted for the whole pool.
          x-go-type-skip-optional-pointer: true
    MaintenancePlan:
      type: object
      additionalProperties: false
      description: A maintenance window. Without `where` or `seat`, it covers the whole pool.
      required: [until, reason]
      properties:
        from: {type: string, format: date-time, minLength: 20, maxLength: 35, description: The default is now.}
        until: {type: string, format: date-time, minLength: 20, maxLength: 35}
        reason: {$ref: "#/components/schemas/Line"}
        where:
          type: object
          maxProperties: 16
          additionalProperties: {type: string, minLength: 1, maxLength: 500}
          description: Covers the shared resources that match, as in a checkout.
          x-go-type-skip-optional-pointer: true
        seat: {type: string, minLength: 1, maxLength: 64, pattern: "^[A-Za-z0-9][A-Za-z0-9._-]*$", description: Covers only the shared resource with this name or number., x-go-type-skip-optional-pointer: true}
      example: {from: "2030-03-02T18:00:00Z", until: "2030-03-02T22:00:00Z", reason: new firmware}
    FaultReport:
      type: object
      additionalProperties: false
      description: A broken shared resource, by name or number.
      required: [seat, reason]
      properties:
        seat: {$ref: "#/components/schemas/Name"}
        reason: {$ref: "#/components/schemas/Line"}
      example: {seat: rig-a, reason: does not boot}
    PoolSupply:
      type: object
      additionalProperties: false
      description: For a pool with several contracts, what each contract contributes (rule U1). Omitted in responses to writes.
      required: [now, contracts]
      properties:
        now: {type: integer, format: uint64, minimum: 0, description: "The seats or units that the contracts currently provide, up to the pool's size."}
        contracts:
          type: array
          items: {$ref: "#/components/schemas/PoolContract"}
          description: The contracts, in the order in which the pool uses them.
        shrinks: {$ref: "#/components/schemas/PoolShrinking"}
    PoolContract:
      type: object
      additionalProperties: false
      description: One of the contracts of a pool.
      required: [contract, start, ends, proven, allotted, used]
      properties:
        contract: {type: string}
        start: {type: string, format: date-time}
        expiry: {type: string, format: date-time}
        ends: {type: string, format: date-time, description: "The end of the contract, including its grace period."}
        proven: {type: boolean, description: "True if the cluster can prove to programs that this contract's seats are genuine (rule C6)."}
        allotted:
          type: object
          additionalProperties: {type: integer, format: uint64, minimum: 1}
          description: The contract's seats that are allocated to the pool, by product. For a shared pool, the seats that it could grant.
        used:
          type: object
          additionalProperties: {type: integer, format: uint64, minimum: 1}
          description: The contract's seats that are in use in the pool, by product.
        unlike:
          type: array
          items: {type: string}
          description: The products for which this contract adds no seats, because a revision has changed what counts as a seat.
          x-go-type-skip-optional-pointer: true
    PoolShrinking:
      type: object
      additionalProperties: false
      description: The next time that a pool loses seats or units, because one of its contracts expires without a renewal, or because its contracts then grant less than is in use now (rule C11).
      required: [contract, product, at, from, to]
      properties:
        contract: {type: string}
        product: {$ref: "#/components/schemas/Name"}
        at: {type: string, format: date-time}
        from: {type: integer, format: uint64, minimum: 1, description: The seats or units until then.}
        to: {type: integer, format: uint64, minimum: 0, description: The seats or units afterwards.}
    PoolList:
      type: object
      additionalProperties: false
      required: [pools]
      properties:
        pools:
          type: array
          items: {$ref: "#/components/schemas/Pool"}
        warnings:
          type: array
          items: {type: string}
          description: Effects that may not be intended. Only returned by a move of seats.
          x-go-type-skip-optional-pointer: true
        routine: {$ref: "#/components/schemas/RoutinePools"}
        next: {type: string, description: The value of `after` for the next page. Omitted on the last page., x-go-type-skip-optional-pointer: true}
    RoutinePools:
      type: object
      additionalProperties: false
      description: All pools that `attention` leaves out, whatever the other filters. Only the first page has this summary.
      required: [pools, full, used, no_ride_out]
      properties:
        pools: {type: integer, format: uint64}
        full: {type: integer, format: uint64, description: The active pools whose seats are all in use.}
        used: {type: integer, format: uint64, description: The seats in use.}
        no_ride_out: {type: integer, format: uint64, description: The pools without a partition grace period.}
        no_ride_out_names:
          type: array
          items: {$ref: "#/components/schemas/Name"}
          description: The first 100 of those.
          x-go-type-skip-optional-pointer: true
        products:
          type: array
          items: {$ref: "#/components/schemas/RoutineProduct"}
          description: Sorted by name and vendor.
          x-go-type-skip-optional-pointer: true
    RoutineProduct:
      type: object
      additionalProperties: false
      description: A product's totals over the hosted customers that `attention` leaves out.
      required: [name, vendor, customers, sold, pools, capacity, used, free, reserved, offered, borrowed]
      properties:
        name: {$ref: "#/components/schemas/Name"}
        vendor: {$ref: "#/components/schemas/Name"}
        customers: {type: integer, format: uint64, description: The customers whose contracts grant seats now.}
        sold: {type: integer, format: uint64, description: The seats that those contracts grant.}
        pools: {type: integer, format: uint64, description: The pools that have the product. The other fields add them up.}
        capacity: {type: integer, format: uint64}
        used: {type: integer, format: uint64}
        free: {type: integer, format: uint64}
        reserved: {type: integer, format: uint64}
        offered: {type: integer, format: uint64}
        borrowed: {type: integer, format: uint64}
    PoolChange:
      type: object
      additionalProperties: false
      description: The result of changing a pool. Each list has at most 1,000 entries, and its `_total` field has the full count.
      required: [pool, deleted, tickets, tickets_total, leases, leases_total, users, users_total]
      properties:
        pool: {$ref: "#/components/schemas/Pool"}
        deleted: {type: boolean, description: True if the pool was deleted.}
        tickets:
          type: array
          items: {type: integer, format: uint64, minimum: 1}
          description: The tickets that were dropped from the queue.
        tickets_total: {type: integer, format: uint64, minimum: 0}
        leases:
          type: array
          items: {type: integer, format: uint64, minimum: 1}
          description: The leases that were ended. In a dry run, the leases that their users could no longer check out.
        leases_total: {type: integer, format: uint64, minimum: 0}
        users:
          type: array
          description: The users of those leases. Only set in a dry run.
          items: {type: string}
        users_total: {type: integer, format: uint64, minimum: 0}
        warnings:
          type: array
          items: {type: string}
          description: Effects that may not be intended. Only in the response to a change, or to its dry run.
          x-go-type-skip-optional-pointer: true
        no_client: {type: boolean, description: True if the pool is new and no client token may use it yet., x-go-type-skip-optional-pointer: true}
        losses:
          type: array
          items: {$ref: "#/components/schemas/PoolLoss"}
          description: The capacity that this pool and other pools would lose with the new definition. Only set in a dry run.
          x-go-type-skip-optional-pointer: true
        at_risk: {$ref: "#/components/schemas/SeatsAtRisk"}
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
    PoolBatch:
      type: object
      additionalProperties: false
      required: [pools]
      properties:
        pools:
          type: array
          minItems: 1
          maxItems: 200
          items: {$ref: "#/components/schemas/PoolBatchItem"}
      example:
        pools:
          - definition:
              name: design
              contract: acme-2026
              size: 10
              products:
                cad: {}
            create: true
    PoolBatchItem:
      type: object
      additionalProperties: false
      description: A pool to create or replace.
      required: [definition]
      properties:
        definition: {$ref: "#/components/schemas/PoolRequest"}
        create: {type: boolean, description: "True if the pool is new. Otherwise, the pool must exist.", x-go-type-skip-optional-pointer: true}
        revision: {type: integer, format: uint64, minimum: 1, maximum: 9007199254740991, description: "If set, nothing is changed unless the existing pool has this revision (rule E4).", x-go-type-skip-optional-pointer: true}
    PoolBatchResult:
      type: object
      additionalProperties: false
      required: [pools]
      properties:
        pools:
          type: array
          items: {$ref: "#/components/schemas/PoolChange"}
          description: The result for each pool, in the order of the request.
        losses:
          type: array
          items: {$ref: "#/components/schemas/PoolLoss"}
          description: The capacity that pools outside the request would lose. Only set in a dry run.
          x-go-type-skip-optional-pointer: true
    PoolHistory:
      type: object
      additionalProperties: false
      required: [entries]
      properties:
        entries:
          type: array
          items: {$ref: "#/components/schemas/PoolHistoryEntry"}
        previous: {type: integer, format: uint64, minimum: 1, description: The value of `before` for the earlier changes. Omitted if there are none., x-go-type-skip-optional-pointer: true}
        incomplete: {type: boolean, description: True if this node lacks some of the audit entries., x-go-type-skip-optional-pointer: true}
    PoolHistoryEntry:
      type: object
      additionalProperties: false
      description: What an audit entry has changed in a pool.
      required: [seq, time, kind]
      properties:
        seq: {type: integer, format: uint64, minimum: 1, description: The number of the audit entry.}
        time: {type: string, format: date-time}
        kind: {type: string, description: "The kind of the audit entry, such as `put_pool`."}
        actor: {type: string, description: The name of the person or token that made the change., x-go-type-skip-optional-pointer: true}
        created: {type: boolean, description: True if the entry created the pool., x-go-type-skip-optional-pointer: true}
        changes:
          type: array
          items: {$ref: "#/components/schemas/AuditChange"}
          x-go-type-skip-optional-pointer: true
        undoable: {type: boolean, description: "True if somebody changed the pool's settings, which can be undone.", x-go-type-skip-optional-pointer: true}
    PoolUndo:
      type: object
      additionalProperties: false
      required: [entry, pools, changes]
      properties:
        entry: {type: integer, format: uint64, minimum: 1, description: The change that would be undone.}
        pools:
          type: array
          items: {$ref: "#/components/schemas/PoolBatchItem"}
          description: A move of seats has several pools.
        changes:
          type: array
          items: {$ref: "#/components/schemas/AuditChange"}
          description: What the undo would change, in fields such as `pools.lab.size`.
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
      description: A number of seats to move to another pool of the same contract. If the product grants units, the number is in units.
      required: [to, seats]
      properties:
        from: {type: string, minLength: 1, maxLength: 64, pattern: "^[A-Za-z0-9][A-Za-z0-9._-]*$", description: The source pool. Omit it to take seats that are not allocated to any pool., x-go-type-skip-optional-pointer: true}
        to: {$ref: "#/components/schemas/Name"}
        seats: {type: integer, format: uint64, minimum: 1, maximum: 1000000000, description: The number of seats or units to move.}
        from_revision: {type: integer, format: uint64, minimum: 1, maximum: 9007199254740991, description: "If set, nothing is moved unless the source pool has this revision (rule E4).", x-go-type-skip-optional-pointer: true}
        to_revision: {type: integer, format: uint64, minimum: 1, maximum: 9007199254740991, description: "If set, nothing is moved unless the destination pool has this revision.", x-go-type-skip-optional-pointer: true}
    UsageHour:
      type: object
      additionalProperties: false
      required: [hour, high_water, denials]
      properties:
        hour: {type: string, format: date-time, description: The start of the hour.}
        high_water: {type: integer, format: uint64, minimum: 0, description: The peak number of concurrent seats in this hour.}
        denials:
          type: object
          additionalProperties: {type: integer, format: uint64, minimum: 1}
          description: The number of denied checkouts, by error code.
    Usage:
      type: object
      additionalProperties: false
      required: [pool, hours]
      properties:
        pool: {$ref: "#/components/schemas/Name"}
        product: {type: string, description: The product. Omitted if the usage is that of the whole pool., x-go-type-skip-optional-pointer: true}
        hours:
          type: array
          items: {$ref: "#/components/schemas/UsageHour"}
        kept_from: {type: string, format: date-time, description: The first hour that is still stored. Only set if you requested earlier hours that have been deleted.}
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
      description: A row of an uploaded list that was rejected.
      required: [line, code]
      properties:
        line: {type: integer, format: uint32, minimum: 1, description: The line number in the file.}
        code: {type: string, pattern: "^[a-z][a-z_]*$", description: The error code that says why the row was rejected.}
    Code: {description: "The error codes that this version knows. Codes are stable, but newer versions may add more.", type: string, enum: [account_exists, account_not_found, account_twice, already_bootstrapped, already_initialised, area_not_found, area_over_allocation, audit_row_not_found, backup_invalid, bad_request, block_exists, block_limit_reached, block_not_found, block_of_self, body_too_large, borrow_barred, borrow_beyond_terms, borrow_forbidden, borrow_low_water, borrow_needs_lock, borrow_not_allowed, borrow_not_movable, borrow_not_renewable, borrow_not_returnable, borrow_token_invalid, borrow_token_needed, borrow_too_long, cap_reached, changed_meanwhile, client_limit_reached, clock_skew, contract_ambiguous, contract_elsewhere, contract_ended, contract_exhausted, contract_in_use, contract_not_found, contract_not_started, contract_unbound, count_above_limit, customer_differs, customer_exists, customer_limit_reached, customer_name_taken, customer_not_found, customer_removed, customer_suspended, delivery_not_found, document_invalid, erasure_readmits, fault_not_allowed, forbidden, gossip_plain, group_in_use, group_limit_reached, group_not_found, head_start_too_long, history_at_risk, idempotency_mismatch, import_refused, index_timeout, instance_exists, instance_keeps_accounts, instance_not_found, instance_removed, instance_reports, internal, invalid, key_invalid, key_stale, last_operator_token, last_vendor_key, leader_only, lease_ended, lease_not_found, lease_not_replaced, lease_outside, limit_reached, limit_too_small, log_cursor_moved, login_ambiguous, member_not_found, member_refused, method_not_allowed, no_leader, no_logins, no_pool, not_holder, not_initialised, not_offered, not_prunable, not_ready, not_ticket_holder, not_undoable, nothing_anchored, order_overtaken, outcome_unknown, overloaded, person_ambiguous, person_blocked, person_exists, person_has_role, person_has_seats, pool_changed, pool_ended, pool_exists, pool_fixed, pool_full, pool_in_use, pool_inactive, pool_name_taken, pool_not_found, pool_stale, product_ambiguous, product_counted, product_not_counted, product_not_granted, product_not_in_pool, profiling_off, project_busy, project_not_allowed, project_open_as_mono, project_open_as_team, project_required, project_shared, proof_unavailable, quantity_reached, queue_ahead, queue_full, rate_limited, release_not_covered, rename_needs_operator, report_missing, request_closed, request_limit_reached, request_not_found, request_too_large, request_too_new, request_too_old, request_too_small, reservation_ended, revision_conflict, revision_stale, rotation_incomplete, route_not_found, seat_in_use, seat_limit_reached, seat_name_in_use, seat_not_found, seat_out_of_service, seats_at_risk, seats_reserved, sequence_outdated, share_exceeded, shutting_down, signing_key_in_use, signing_key_limit_reached, signing_key_not_found, site_answers, staging_incomplete, staging_limit_reached, staging_mismatch, staging_not_found, storage_failed, superseded, terms_exceeded, ticket_gone, ticket_not_found, timeout, token_expired, token_is_one, token_limit_reached, token_not_found, too_many_disabled, too_many_missing, too_many_watched, ttl_out_of_bounds, unauthorized, unsupported, unsupported_media_type, use_capacity_reached, use_limit_reached, user_barred, user_queue_full, uses_exhausted, vendor_differs, vendor_exists, vendor_in_use, vendor_key_limit_reached, vendor_key_limited, vendor_key_not_found, vendor_key_outranked, vendor_key_revoked, vendor_key_taken, vendor_limit_reached, vendor_name_fixed, vendor_needed, vendor_not_found, vendor_removed, webhook_limit_reached, webhook_not_found, wrong_cluster]}
    Problem:
      type: object
      additionalProperties: false
      description: An error, in the problem details format of RFC 9457.
      required: [type, title, status, detail, code, request_id]
      properties:
        type: {type: string, description: "`urn:licet:problem:` followed by the error code."}
        title: {type: string, description: The error code as readable words.}
        status: {type: integer, minimum: 400, maximum: 599, description: The HTTP status.}
        detail: {type: string, description: "What happened, with the relevant numbers."}
        code: {type: string, pattern: "^[a-z][a-z_]*$", description: "The stable error code. Newer versions may return codes that this document doesn't list."}
        request_id: {type: string, description: "The same id as the response's `Licet-Request-Id` header."}
        next: {type: string, description: What you can do about the error., x-go-type-skip-optional-pointer: true}
        facts:
          description: The numbers and names from `detail`, in machine-readable form.
          type: object
          additionalProperties:
            oneOf:
              - {type: integer, format: int64}
              - {type: string}
          x-go-type-skip-optional-pointer: true
        rows:
          type: array
          items: {$ref: "#/components/schemas/RejectedRow"}
          description: The rejected rows of an uploaded list, up to 1,000.
          x-go-type-skip-optional-pointer: true
      example:
        type: urn:licet:problem:contract_exhausted
        title: Contract exhausted
        status: 409
        detail: "Contract acme-2026 does not have enough left for area primary: you asked for 5, but it has 0 available (30 of 30 allocated)."
        code: contract_exhausted
        request_id: 01J9ZQ4T3M8Y6V0R5W2K7C1XBN
        next: Ask for no more than is available, reduce other allocations, or ask the vendor for more.
        facts: {contract: acme-2026, area: primary, asked: 5, free: 0, allocated: 30, max: 30}
    Project:
      type: object
      additionalProperties: false
      description: An open project. It holds one project token for as long as at least one user is connected (rules T1 to T4).
      required: [pool, project, product, connections, since]
      properties:
        pool: {$ref: "#/components/schemas/Name"}
        project: {type: string}
        product: {type: string, description: The product whose token the project holds.}
        connections: {type: integer, format: uint64, minimum: 1, description: The number of connections to the project.}
        since: {type: string, format: date-time}
        reservation: {type: string, description: "The reservation that the token uses now, if any.", x-go-type-skip-optional-pointer: true}
        asked: {type: string, description: The hash of the request as the node received it. Only set if you sent `Licet-Prove` (rule C6). docs/internals/formats.md describes how it is computed., x-go-type-skip-optional-pointer: true}
      example: {pool: design, project: bridge, product: review-team, connections: 4, since: "2026-09-01T08:00:00Z"}
    ProjectList:
      type: object
      additionalProperties: false
      required: [projects]
      properties:
        projects:
          type: array
          items: {$ref: "#/components/schemas/Project"}
        next: {type: string, description: The value of `after` for the next page. Omitted on the last page., x-go-type-skip-optional-pointer: true}
    Conversion:
      type: object
      additionalProperties: false
      required: [project, product]
      properties:
        project: {$ref: "#/components/schemas/Line"}
        product: {$ref: "#/components/schemas/Name"}
        lease: {type: integer, format: uint64, minimum: 1, maximum: 9007199254740991, description: "The lease of one of the project's connections. If you have permission to manage the pool, you can omit both `lease` and `handle`.", x-go-type-skip-optional-pointer: true}
        handle: {type: string, minLength: 1, maxLength: 128, description: The secret handle of that lease., x-go-type-skip-optional-pointer: true}
      example: {project: bridge, product: review-mono, lease: 42, handle: bm90LXNlY3JldC1qdXN0LWFuLWV4}
    Ticket:
      type: object
      additionalProperties: false
      description: A queued request for seats. When it is the request's turn, licet offers seats to the ticket. `position` and `ahead` are exact, while `estimated_wait` is based on the rate of recent offers.
      required: [id, pool, product, user, client, count, state, position, ahead, since, ends]
      properties:
        id: {type: integer, format: uint64, minimum: 1}
        pool: {$ref: "#/components/schemas/Name"}
        head_start: {type: integer, format: uint32, minimum: 1, description: "The request's priority, in seconds. It is queued as if it had arrived this much earlier (rule Q8).", x-go-type-skip-optional-pointer: true}
        moved_to_front: {type: boolean, description: "True if the ticket is waiting, and an administrator has moved it to the front (rule Q11).", x-go-type-skip-optional-pointer: true}
        any_pool: {type: boolean, description: "True if the request named no pool. The ticket then waits in every pool that could serve it, so `pool` can change until seats are offered (rule Q7).", x-go-type-skip-optional-pointer: true}
        product: {$ref: "#/components/schemas/Name"}
        user: {type: string}
        client: {type: string, description: The host on which the seats will be used.}
        count: {type: integer, format: uint64, minimum: 1, description: The number of seats requested.}
        units: {type: integer, format: uint64, minimum: 1, description: "The number of units that the seats cost, if the product costs units (rule U2).", x-go-type-skip-optional-pointer: true}
        project: {type: string, x-go-type-skip-optional-pointer: true}
        seat: {type: string, description: The specific resource that the checkout asked for., x-go-type-skip-optional-pointer: true}
        where: {type: string, description: "The values that the checkout asked for, such as `bus=can, os=android`.", x-go-type-skip-optional-pointer: true}
        job: {type: string, description: The job label from the checkout., x-go-type-skip-optional-pointer: true}
        out_of_service: {type: string, description: "If the request is waiting for a resource or a pool that is out of service, the reason (rules V7, V14).", x-go-type-skip-optional-pointer: true}
        out_of_service_until: {type: string, format: date-time, description: "The end of that outage, if it is planned."}
        state:
          type: string
          enum: [waiting, offered]
          description: "`waiting`: the request is in the queue. `offered`: seats are held for it until `ends`."
        position: {type: integer, format: uint64, minimum: 0, description: "The position in the pool's queue, starting at 1. It is 0 once seats are offered."}
        ahead: {type: integer, format: uint64, minimum: 0, description: The number of tickets ahead of this one.}
        product_position: {type: integer, format: uint64, minimum: 1, description: "The position among the pool's tickets for the same product, starting at 1. Omitted once seats are offered.", x-go-type-skip-optional-pointer: true}
        ticket_ttl: {type: integer, format: uint32, minimum: 1, description: "The pool's `ticket_ttl`, in seconds. Keep the ticket alive after each third of this time.", x-go-type-skip-optional-pointer: true}
        ttl_default: {type: integer, format: uint32, minimum: 1, description: "The pool's default lease time, in seconds.", x-go-type-skip-optional-pointer: true}
        poll_after_ms: {type: integer, format: uint32, minimum: 1, description: "Set if the node has deferred a poll with `Licet-May-Defer`. Poll again after this many milliseconds, which leaves enough time to claim an offer.", x-go-type-skip-optional-pointer: true}
        estimated_wait: {type: integer, format: uint64, minimum: 1, description: "The estimated wait in seconds. It is the position multiplied by the average time between the pool's recent offers, or by the time since the last offer if that is longer. Omitted if seats are offered, if the pool hasn't made an offer yet, or if `position` is more than ten times `product_position` (rule Q3).", x-go-type-skip-optional-pointer: true}
        since: {type: string, format: date-time, description: When the request was queued.}
        ends: {type: string, format: date-time, description: "When the ticket is dropped unless you keep it alive, or when its offer expires."}
        handle: {type: string, description: The secret that you need to keep the ticket alive and to claim its offer. Only returned by the checkout., x-go-type-skip-optional-pointer: true}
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
        waiting_users:
          type: object
          additionalProperties:
            type: array
            items: {type: string}
          description: The users who wait in the whole queue for each product. Only returned with `in_order`.
          x-go-type-skip-optional-pointer: true
        next: {type: integer, format: uint64, minimum: 1, description: The value of `after` for the next page. Omitted on the last page., x-go-type-skip-optional-pointer: true}
    TicketLeft:
      type: object
      additionalProperties: false
      required: [ticket, already]
      properties:
        ticket: {type: integer, format: uint64, minimum: 1}
        already: {type: boolean, description: True if the ticket was already gone.}
      example: {ticket: 7, already: false}
    LicenseRequestOpening:
      type: object
      additionalProperties: false
      required: [contract, seats]
      properties:
        contract: {$ref: "#/components/schemas/ContractName"}
        area: {type: string, minLength: 1, maxLength: 64, pattern: "^[A-Za-z0-9][A-Za-z0-9._-]*$", x-go-type: string, description: The area that needs more named-user licenses. Set either `area` or `product`., x-go-type-skip-optional-pointer: true}
        product: {type: string, minLength: 1, maxLength: 64, pattern: "^[A-Za-z0-9][A-Za-z0-9._-]*$", x-go-type: string, description: The product that needs more seats., x-go-type-skip-optional-pointer: true}
        seats: {type: integer, format: uint64, minimum: 1, maximum: 1000000000, description: "The number of licenses or seats to request. For an area, the minimum is 5 unless you are moving licenses."}
        from: {type: string, minLength: 1, maxLength: 64, pattern: "^[A-Za-z0-9][A-Za-z0-9._-]*$", x-go-type: string, description: The area to move the licenses from., x-go-type-skip-optional-pointer: true}
        note: {type: string, minLength: 1, maxLength: 500, description: A one-line note for the vendor., x-go-type-skip-optional-pointer: true}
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
          description: Whether the request is `rejected` or `withdrawn`.
        note: {type: string, minLength: 1, maxLength: 500, description: A one-line note that explains why., x-go-type-skip-optional-pointer: true}
      example: {as: withdrawn}
    LicenseRequest:
      type: object
      additionalProperties: false
      description: A customer's request to the vendor for more licenses.
      required: [id, contract, area, seats, state, opened]
      properties:
        id: {type: integer, format: uint64, minimum: 1}
        contract: {$ref: "#/components/schemas/ContractName"}
        area: {$ref: "#/components/schemas/Name"}
        product: {type: string, description: "The product for which seats are requested. `area` then contains the product's name too.", x-go-type-skip-optional-pointer: true}
        seats: {$ref: "#/components/schemas/Count"}
        from: {type: string, description: The area to move the licenses from., x-go-type-skip-optional-pointer: true}
        note: {type: string, x-go-type-skip-optional-pointer: true}
        state:
          type: string
          enum: [open, answered, rejected, withdrawn]
          x-go-type: string
        opened: {type: string, format: date-time}
        closed: {type: string, format: date-time}
        revision: {type: integer, format: uint64, minimum: 1, description: The contract revision that fulfilled the request., x-go-type-skip-optional-pointer: true}
        answer: {type: string, description: The note that was given when the request was closed., x-go-type-skip-optional-pointer: true}
      example: {id: 3, contract: acme-2026, area: primary, seats: 5, state: open, opened: "2026-09-01T08:01:00Z"}
    LicenseRequestList:
      type: object
      additionalProperties: false
      required: [requests]
      properties:
        requests:
          type: array
          items: {$ref: "#/components/schemas/LicenseRequest"}
        next: {type: integer, format: uint64, minimum: 1, description: The value of `after` for the next page. Omitted on the last page., x-go-type-skip-optional-pointer: true}
    ClusterLimits:
      type: object
      additionalProperties: false
      required: [limits]
      properties:
        limits:
          type: array
          items: {$ref: "#/components/schemas/ClusterLimit"}
      example:
        limits:
          - {what: groups, used: 12, max: 5000, next: Delete the groups that you no longer need.}
    ClusterLimit:
      type: object
      additionalProperties: false
      required: [what, used, max, next]
      properties:
        what: {type: string, description: What the limit counts.}
        fullest: {type: string, description: "If each pool or group has this limit, the one that is closest to it.", x-go-type-skip-optional-pointer: true}
        used: {type: integer, minimum: 0}
        max: {type: integer, minimum: 1}
        next: {type: string, description: How to make room.}
      example: {what: groups, used: 12, max: 5000, next: Delete the groups that you no longer need.}
    Price:
      type: object
      additionalProperties: false
      required: [product, vendor, cents, currency]
      properties:
        product: {type: string, description: The product.}
        vendor: {type: string, description: "The product's vendor."}
        cents: {type: integer, format: uint64, minimum: 0, maximum: 100000000000, description: "The annual price of one seat or unit, in hundredths of the currency. 0 means that no price is set."}
        from: {type: string, format: date-time, description: "The time from which the price applies, which may be in the future. Absent if it covers all the past."}
        warnings:
          type: array
          items: {type: string}
          description: After a change, sentences about the later prices that it replaces.
        currency: {type: string, description: "The currency, from the `currency` setting."}
      example: {product: cad, vendor: first, cents: 420000, currency: EUR}
    PriceChange:
      type: object
      additionalProperties: false
      required: [cents]
      properties:
        vendor: {type: string, minLength: 1, maxLength: 64, pattern: "^[A-Za-z0-9][A-Za-z0-9._-]*$", description: "The product's vendor. Required if several vendors have a product with this name.", x-go-type-skip-optional-pointer: true}
        cents: {type: integer, format: uint64, minimum: 0, maximum: 100000000000, description: "The annual price of one seat or unit, in hundredths of the currency. 0 means that no price is set."}
        from: {type: string, format: date-time, minLength: 20, maxLength: 35, description: "The time from which the price applies, in place of all later prices. By default it applies from now, but a product's first price also covers the past."}
      example: {cents: 420000}
    BillingTerm:
      type: object
      additionalProperties: false
      description: A price, a currency or a list of departments, with the time in which it applies.
      required: [setting]
      properties:
        setting: {type: string, description: "`price`, `currency` or `departments`."}
        product: {type: string, description: The product., x-go-type-skip-optional-pointer: true}
        vendor: {type: string, description: "The product's vendor.", x-go-type-skip-optional-pointer: true}
        cents: {type: integer, format: uint64, minimum: 0, maximum: 100000000000, description: "The annual price of one seat or unit, in hundredths of the currency. 0 means that no price is set.", x-go-type-skip-optional-pointer: true}
        value: {type: string, description: The currency or the departments., x-go-type-skip-optional-pointer: true}
        from: {type: string, format: date-time, description: Absent for the first value.}
        until: {type: string, format: date-time, description: Absent for the latest value.}
      example: {setting: price, product: cad, vendor: first, cents: 420000, until: "2027-01-01T00:00:00Z"}
    PriceList:
      type: object
      additionalProperties: false
      required: [prices]
      properties:
        prices:
          type: array
          items: {$ref: "#/components/schemas/Price"}
          description: The latest prices, up to 1,000.
        history:
          type: array
          items: {$ref: "#/components/schemas/BillingTerm"}
          description: All values of the currency, the departments and each price, oldest first.
          x-go-type-skip-optional-pointer: true
      example:
        prices:
          - {product: cad, vendor: first, cents: 420000, currency: EUR}
    Settings:
      type: object
      additionalProperties: false
      description: The settings that apply to the whole cluster.
      required: [request_ttl_seconds, request_limit, request_bytes, usage_hours, usage_limit, warn_percent, alarm_percent]
      properties:
        operator_address: {type: string, description: "The e-mail address for notifications that aren't about a contract, such as an unreachable node. By default there is none, and these notifications aren't e-mailed.", x-go-type-skip-optional-pointer: true}
        warn_percent: {type: integer, format: uint64, minimum: 20, maximum: 100, description: "The usage of an area or pool, in percent, at which the contract's contact address gets a first warning. Defaults to 80."}
        alarm_percent: {type: integer, format: uint64, minimum: 20, maximum: 100, description: "The usage of an area or pool, in percent, at which the contact address gets a second warning. Defaults to 95."}
        offline_hours: {type: integer, format: uint64, minimum: 1, maximum: 8784, description: "How long an application with named users keeps working without reaching the cluster, in hours. Defaults to 168, which is 7 days.", x-go-type-skip-optional-pointer: true}
        usage_hours: {type: integer, format: uint64, minimum: 1, maximum: 87840, description: "How long hourly usage statistics are kept, in hours. Defaults to 744, which is 31 days."}
        retention_days: {type: integer, format: uint64, minimum: 1, maximum: 36500, description: "The age at which history is deleted, in days. The default, 36500, keeps it forever.", x-go-type-skip-optional-pointer: true}
        pseudonym_days: {type: integer, format: uint64, minimum: 0, maximum: 36500, x-omitempty: false, description: "The age at which reports replace names with pseudonyms, in days. 0 always uses pseudonyms. The default, 36500, turns this off.", x-go-type-skip-optional-pointer: true}
        missed_per_thousand: {type: integer, format: uint64, minimum: 0, maximum: 500, x-omitempty: false, description: "The target for recommendations: how many of a thousand users on a day may go unserved, which means that they get no seat within ten minutes. Defaults to 10.", x-go-type-skip-optional-pointer: true}
        job_wait_minutes: {type: integer, format: uint64, minimum: 0, maximum: 10080, x-omitempty: false, description: "The target for recommendations: how long jobs may wait on average, in minutes. Defaults to 60.", x-go-type-skip-optional-pointer: true}
        currency: {type: string, description: The currency of the prices. Defaults to EUR., x-go-type-skip-optional-pointer: true}
        departments: {type: string, description: "The groups that reports charge as departments, separated by commas. `dept-*` stands for all groups whose names begin with `dept-`. By default there are none. The first list also covers the past, but a change doesn't.", x-go-type-skip-optional-pointer: true}
        usage_limit: {type: integer, format: uint64, minimum: 1000, maximum: 10000000, description: "The maximum number of hourly usage records to keep. There is one record for each pool, product and hour in which usage changed. Defaults to 250,000."}
        request_ttl_seconds: {type: integer, format: uint64, minimum: 60, maximum: 604800, description: "How long the cluster remembers the outcome of a write so that it can be retried safely, in seconds. Defaults to 3600."}
        request_limit: {type: integer, format: uint64, minimum: 1000, maximum: 10000000, description: "The maximum number of write outcomes that the cluster remembers for retries. Defaults to 250,000."}
        request_bytes: {type: integer, format: uint64, minimum: 1048576, maximum: 17179869184, description: "The maximum total size of the remembered write outcomes, in bytes. Defaults to 256 MiB."}
        login_domain: {type: string, description: "Your company's e-mail domain. With `acme.example`, the login `ann` means `ann@acme.example` and no other address. A pool can override it, and hosted customers have their own. By default there is none.", x-go-type-skip-optional-pointer: true}
        warnings:
          type: array
          items: {type: string}
          description: After a change, sentences about its effects, such as the history that it deletes.
      example: {request_ttl_seconds: 3600, request_limit: 250000, request_bytes: 268435456, usage_hours: 744, usage_limit: 250000, warn_percent: 80, alarm_percent: 95, offline_hours: 168, operator_address: ops@acme.example}
    SettingsChange:
      type: object
      additionalProperties: false
      description: Changes to the cluster-wide settings. Omitted settings stay as they are, unless a configuration is pruned.
      properties:
        operator_address: {type: string, maxLength: 254, pattern: "^([^@]+@[^@]+)?$", description: "The e-mail address for notifications that aren't about a contract. An empty string removes the address."}
        warn_percent: {type: integer, format: uint64, minimum: 20, maximum: 100, description: "The usage of an area or pool, in percent, at which the contract's contact address gets a first warning. Defaults to 80."}
        alarm_percent: {type: integer, format: uint64, minimum: 20, maximum: 100, description: "The usage of an area or pool, in percent, at which the contact address gets a second warning. Defaults to 95."}
        offline_hours: {type: integer, format: uint64, minimum: 1, maximum: 8784, description: "How long an application with named users keeps working without reaching the cluster, in hours. Defaults to 168, which is 7 days."}
        usage_hours: {type: integer, format: uint64, minimum: 1, maximum: 87840, description: "How long hourly usage statistics are kept, in hours. Defaults to 744, which is 31 days."}
        retention_days: {type: integer, format: uint64, minimum: 1, maximum: 36500, description: "The age at which history is deleted, in days. The default, 36500, keeps it forever."}
        pseudonym_days: {type: integer, format: uint64, minimum: 0, maximum: 36500, description: "The age at which reports replace names with pseudonyms, in days. 0 always uses pseudonyms. The default, 36500, turns this off.", x-omitempty: true}
        missed_per_thousand: {type: integer, format: uint64, minimum: 0, maximum: 500, description: "The target for recommendations: how many of a thousand users on a day may go unserved, which means that they get no seat within ten minutes. Defaults to 10.", x-omitempty: true}
        job_wait_minutes: {type: integer, format: uint64, minimum: 0, maximum: 10080, description: "The target for recommendations: how long jobs may wait on average, in minutes. Defaults to 60.", x-omitempty: true}
        currency: {type: string, description: The currency of the prices. Defaults to EUR., minLength: 1, maxLength: 8}
        usage_limit: {type: integer, format: uint64, minimum: 1000, maximum: 10000000, description: "The maximum number of hourly usage records to keep. There is one record for each pool, product and hour in which usage changed. Defaults to 250,000."}
        request_ttl_seconds: {type: integer, format: uint64, minimum: 60, maximum: 604800, description: "How long the cluster remembers the outcome of a write so that it can be retried safely, in seconds. Defaults to 3600."}
        request_limit: {type: integer, format: uint64, minimum: 1000, maximum: 10000000, description: "The maximum number of write outcomes that the cluster remembers for retries. Defaults to 250,000."}
        request_bytes: {type: integer, format: uint64, minimum: 1048576, maximum: 17179869184, description: "The maximum total size of the remembered write outcomes, in bytes. Defaults to 256 MiB."}
        login_domain: {type: string, description: "Your company's e-mail domain. With `acme.example`, the login `ann` means `ann@acme.example` and no other address. A pool can override it, and hosted customers have their own. By default there is none.", maxLength: 253}
        departments: {type: string, description: "The groups that reports charge as departments, separated by commas. `dept-*` stands for all groups whose names begin with `dept-`. By default there are none. The first list also covers the past, but a change doesn't.", maxLength: 4000}
      example: {request_ttl_seconds: 7200}
    Exposure:
      type: object
      additionalProperties: false
      description: The seats in use, grouped by whether they would survive a network partition.
      required: [safe, no_ride_out, unanchored, away]
      properties:
        safe: {type: integer, format: uint64, minimum: 0, description: "Seats whose home node is at their holder's site, or whose holder's site is unknown."}
        no_ride_out: {type: integer, format: uint64, minimum: 0, description: Seats in pools that have no partition grace period (`ride_out`).}
        unanchored: {type: integer, format: uint64, minimum: 0, description: "Seats without a home node, because their program didn't send `Licet-Ride-Out`."}
        away: {type: integer, format: uint64, minimum: 0, description: "Seats that were last renewed through a node at a different site than their holder's."}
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
      description: The result of marking a site as down.
      required: [site, leases, seats]
      properties:
        site: {type: string}
        leases: {type: integer, format: uint64, minimum: 0, description: "The number of leases that end, either at once or when their last renewal expires."}
        seats: {type: integer, format: uint64, minimum: 0, description: The number of seats in those leases.}
        at_risk: {$ref: "#/components/schemas/SeatsAtRisk"}
      example: {site: lyon, leases: 12, seats: 14}
    RidingSite:
      type: object
      additionalProperties: false
      description: A site that is isolated by a network partition, and the seats that are held for it (rule S2).
      required: [site, seats, leases, revoked, until, here]
      properties:
        site: {type: string, description: "The name of the site, or the id of a node that has no site."}
        seats: {type: integer, format: uint64, minimum: 0}
        leases: {type: integer, format: uint64, minimum: 1}
        revoked: {type: integer, format: uint64, minimum: 0, description: How many of the leases will end as soon as the site is reachable again.}
        until: {type: string, format: date-time, description: When the last of the leases ends if the site stays isolated.}
        here: {type: boolean, description: True if the responding node is itself the isolated one.}
        running: {type: boolean, description: "True if some member still reaches the home node of these leases, so the site has not lost power.", x-go-type-skip-optional-pointer: true}
        gone: {type: boolean, description: "True if the site is not isolated, but the home node of these leases was removed or replaced. Their seats stay taken until the grace period is over, or the site is marked as down.", x-go-type-skip-optional-pointer: true}
    AccessRole:
      description: The role of a token, certificate or user.
      type: string
      enum: [operator, site-operator, auditor, instance, client, vendor]
    PoolEntry: {description: "A pool that a client token may use. `*` matches all pools, and `VENDOR:*` matches all pools of one vendor. Wildcards also match pools that are created later.", type: string, minLength: 1, maxLength: 64, pattern: "^(\\*|[A-Za-z0-9][A-Za-z0-9._-]*(:\\*)?)$", x-go-type: string}
    TokenLimits:
      type: object
      additionalProperties: false
      description: Changes to a client token. Omitted fields stay as they are.
      minProperties: 1
      properties:
        max_leases: {type: integer, format: uint64, minimum: 0, maximum: 1000000000, description: The maximum number of concurrent leases. 0 means no limit.}
        max_tickets: {type: integer, format: uint64, minimum: 0, maximum: 1000000000, description: The maximum number of concurrent tickets. 0 means no limit.}
        max_head_start: {type: integer, format: uint32, minimum: 0, maximum: 2592000, description: "The highest priority (`head_start`) that the token may request, in seconds. With 0, only each pool's own maximum applies."}
        pools:
          type: array
          minItems: 1
          maxItems: 64
          items: {$ref: "#/components/schemas/PoolEntry"}
          description: The pools that the token may use. The list replaces the current one.
        never_expires: {type: boolean, description: "Lifts the token's expiry, even if it has passed. Your own token must have no expiry.", x-go-type-skip-optional-pointer: true}
        expires: {type: string, format: date-time, minLength: 20, maxLength: 35, description: "The new expiry. You can't extend a token beyond your own, or give a buyer's key an expiry."}
      example: {max_leases: 500000}
    MadeToken:
      type: object
      additionalProperties: false
      description: A token that was created with another token.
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
        replaces: {type: integer, format: uint64, minimum: 1, maximum: 9007199254740991, description: "For the `client` role, a client token of the same customer to revoke in the same step (rule M15).", x-go-type-skip-optional-pointer: true}
        license_key: {type: boolean, description: "For the `client` role, also return the token as a license key.", x-go-type-skip-optional-pointer: true}
        expires: {type: string, format: date-time, minLength: 20, maxLength: 35, description: "When the token expires. By default, it never does."}
        site: {type: string, minLength: 1, maxLength: 64, pattern: "^[A-Za-z0-9][A-Za-z0-9._-]*$", description: "For the `site-operator` role, the site that the token is limited to.", x-go-type-skip-optional-pointer: true}
        instance: {type: integer, format: uint64, minimum: 1, maximum: 9007199254740991, description: "For the `instance` role, the serial number of the instance.", x-go-type-skip-optional-pointer: true}
        pools:
          type: array
          minItems: 1
          maxItems: 64
          items: {$ref: "#/components/schemas/PoolEntry"}
          description: For the `client` role, the pools that the token may use, sorted by name.
          x-go-type-skip-optional-pointer: true
        groups:
          type: array
          minItems: 1
          maxItems: 64
          items: {$ref: "#/components/schemas/NameOfGroup"}
          description: For the `client` role, the groups that all of the token's requests belong to (rule W2).
          x-go-type-skip-optional-pointer: true
        user: {type: string, minLength: 1, maxLength: 254, description: "For the `client` role, the only user that the token can act for. If omitted, it can act for any user.", x-go-type-skip-optional-pointer: true}
        max_leases: {type: integer, format: uint64, minimum: 0, maximum: 1000000000, description: "For the `client` role, the maximum number of concurrent leases. 0 means no limit. Defaults to 250,000."}
        max_tickets: {type: integer, format: uint64, minimum: 0, maximum: 1000000000, description: "For the `client` role, the maximum number of concurrent tickets. 0 means no limit. Defaults to 25,000."}
        max_head_start: {type: integer, format: uint32, minimum: 1, maximum: 2592000, description: "For the `client` role, the highest priority (`head_start`) that the token may request, in seconds. It applies even if a pool's own maximum is lower (rule Q8).", x-go-type-skip-optional-pointer: true}
        reports_faults: {type: boolean, description: "For the `client` role, lets a job take its own shared resource out of service (rule V15).", x-go-type-skip-optional-pointer: true}
        read_only: {type: boolean, description: "For the `instance` role, prevents the token from changing anything and from reading the license key.", x-go-type-skip-optional-pointer: true}
        customer: {type: string, minLength: 1, maxLength: 254, description: "Limits the token to this customer's contracts, and to their instances, pools and license requests.", x-go-type-skip-optional-pointer: true}
        only: {type: string, minLength: 1, maxLength: 9, pattern: ^(reports|help-desk|observe|shop|slurm)$, description: "Limits the role to one task: `reports` or `slurm` for an auditor, `help-desk` for a site operator, or `observe` or `shop` for an operator.", x-go-type-skip-optional-pointer: true}
        sells_to:
          type: array
          minItems: 1
          maxItems: 50
          items: {$ref: "#/components/schemas/Line"}
          description: For a shop, the only customers that the token can sell to, read and suspend. They need not exist yet.
          x-go-type-skip-optional-pointer: true
        names: {type: boolean, description: "If true, the token may see real names in reports instead of pseudonyms.", x-go-type-skip-optional-pointer: true}
        vendor: {type: string, minLength: 1, maxLength: 64, pattern: "^[A-Za-z0-9][A-Za-z0-9._-]*$", description: "For the `vendor` role, the name of the vendor. It is needed only if the cluster has several vendors.", x-go-type-skip-optional-pointer: true}
        person: {type: string, minLength: 1, maxLength: 254, description: "Assigns the role to the company account with this name (see `oidc.user_claim`) instead of creating a secret. This works for the `operator`, `site-operator` and `auditor` roles.", x-go-type-skip-optional-pointer: true}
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
      description: An API token.
      required: [id, name, role, created, state]
      properties:
        id: {type: integer, format: uint64, minimum: 1, description: "The token's id, which is never reused."}
        name: {$ref: "#/components/schemas/Name"}
        role: {$ref: "#/components/schemas/AccessRole"}
        site: {type: string, minLength: 1, maxLength: 64, pattern: "^[A-Za-z0-9][A-Za-z0-9._-]*$", description: "For the `site-operator` role, the site that the token is limited to.", x-go-type-skip-optional-pointer: true}
        instance: {type: integer, format: uint64, minimum: 1, maximum: 9007199254740991, description: "For the `instance` role, the serial number of the instance.", x-go-type-skip-optional-pointer: true}
        pools:
          type: array
          minItems: 1
          maxItems: 64
          items: {$ref: "#/components/schemas/PoolEntry"}
          description: For the `client` role, the pools that the token may use, sorted by name.
          x-go-type-skip-optional-pointer: true
        groups:
          type: array
          minItems: 1
          maxItems: 64
          items: {$ref: "#/components/schemas/NameOfGroup"}
          description: For the `client` role, the groups that all of the token's requests belong to (rule W2).
          x-go-type-skip-optional-pointer: true
        user: {type: string, minLength: 1, maxLength: 254, description: "For the `client` role, the only user that the token can act for. If omitted, it can act for any user.", x-go-type-skip-optional-pointer: true}
        created: {type: string, format: date-time}
        expires: {type: string, format: date-time, description: When the token expires. Omitted if it never does.}
        used: {type: string, format: date-time, description: "When the token was last used, accurate to about an hour. Omitted if it has never been used."}
        state:
          type: string
          enum: [active, expired]
          description: Whether the token is `active` or `expired`. Expired tokens are rejected, and stay in the list until you revoke them.
        token: {type: string, description: The secret. Only returned when the token is created., x-go-type-skip-optional-pointer: true}
        license_key: {type: string, description: "The secret as a short key that a buyer can type. Returned with `token`, if it was asked for.", x-go-type-skip-optional-pointer: true}
        max_leases: {type: integer, format: uint64, minimum: 1, description: "The maximum number of concurrent leases, including lingering ones. Omitted if there is no limit.", x-go-type-skip-optional-pointer: true}
        max_tickets: {type: integer, format: uint64, minimum: 1, description: "The maximum number of concurrent tickets, including those with an offer. Omitted if there is no limit.", x-go-type-skip-optional-pointer: true}
        leases: {type: integer, format: uint64, minimum: 0, description: The number of current leases that were checked out with the token. Only set for tokens with a limit., x-go-type-skip-optional-pointer: true}
        tickets: {type: integer, format: uint64, minimum: 0, description: The number of current tickets that were created with the token. Only set for tokens with a limit., x-go-type-skip-optional-pointer: true}
        max_head_start: {type: integer, format: uint32, minimum: 1, maximum: 2592000, description: "For the `client` role, the highest priority (`head_start`) that the token may request, in seconds. It applies even if a pool's own maximum is lower (rule Q8).", x-go-type-skip-optional-pointer: true}
        read_only: {type: boolean, description: "For the `instance` role, prevents the token from changing anything and from reading the license key.", x-go-type-skip-optional-pointer: true}
        customer: {type: string, minLength: 1, maxLength: 254, description: "Limits the token to this customer's contracts, and to their instances, pools and license requests.", x-go-type-skip-optional-pointer: true}
        only: {type: string, minLength: 1, maxLength: 9, pattern: ^(reports|help-desk|observe|shop|slurm)$, description: "Limits the role to one task: `reports` or `slurm` for an auditor, `help-desk` for a site operator, or `observe` or `shop` for an operator.", x-go-type-skip-optional-pointer: true}
        names: {type: boolean, description: "If true, the token may see real names in reports instead of pseudonyms.", x-go-type-skip-optional-pointer: true}
        vendor: {type: string, minLength: 1, maxLength: 64, pattern: "^[A-Za-z0-9][A-Za-z0-9._-]*$", description: "For the `vendor` role, the name of the vendor. It is needed only if the cluster has several vendors.", x-go-type-skip-optional-pointer: true}
        sells_to:
          type: array
          minItems: 1
          maxItems: 50
          items: {$ref: "#/components/schemas/Line"}
          description: For a shop, the only customers that the token can sell to, read and suspend. They need not exist yet.
          x-go-type-skip-optional-pointer: true
        reports_faults: {type: boolean, description: "For the `client` role, lets a job take its own shared resource out of service (rule V15).", x-go-type-skip-optional-pointer: true}
        maker: {type: string, description: "Who created the token, by their name in the audit trail.", x-go-type-skip-optional-pointer: true}
        revoked: {type: string, format: date-time, description: When the token was revoked.}
        made:
          type: array
          items: {$ref: "#/components/schemas/MadeToken"}
          description: The active tokens that were created with this token, directly or through other tokens. Only set in the response to a revocation.
          x-go-type-skip-optional-pointer: true
        revision: {$ref: "#/components/schemas/Revision"}
        person: {type: string, description: The company account that the role is assigned to. Such a token has no secret., x-go-type-skip-optional-pointer: true}
        warnings:
          type: array
          items: {type: string}
          description: Effects that may not be intended. Only in the response to a change, or to its dry run.
          x-go-type-skip-optional-pointer: true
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
        next: {type: integer, format: uint64, minimum: 1, description: The value of `after` for the next page. Omitted on the last page., x-go-type-skip-optional-pointer: true}
    Principal:
      type: object
      additionalProperties: false
      description: The caller's identity, role and scope.
      required: [kind, actor, role]
      properties:
        kind:
          type: string
          enum: [file, token, certificate, oidc]
          description: "How you authenticated: with a token from the node's configuration (`file`), an API token (`token`), a client certificate (`certificate`) or an OpenID Connect token (`oidc`)."
        actor: {type: string, description: Your name in the audit trail.}
        suspension: {type: string, description: "If your hosted customer is suspended, a message that says so and whom to contact.", x-go-type-skip-optional-pointer: true}
        role: {type: string, description: "Your role. The operator token from the node's configuration has the role `root`, which may do everything."}
        site: {type: string, minLength: 1, maxLength: 64, pattern: "^[A-Za-z0-9][A-Za-z0-9._-]*$", description: "For the `site-operator` role, the site that the token is limited to.", x-go-type-skip-optional-pointer: true}
        instance: {type: integer, format: uint64, minimum: 1, maximum: 9007199254740991, description: "For the `instance` role, the serial number of the instance.", x-go-type-skip-optional-pointer: true}
        pools:
          type: array
          minItems: 1
          maxItems: 64
          items: {$ref: "#/components/schemas/Name"}
          description: For the `client` role, the pools that you may use, sorted by name. A wildcard is expanded to the first 64 pools that it currently matches.
          x-go-type-skip-optional-pointer: true
        user: {type: string, minLength: 1, maxLength: 254, description: "For the `client` role, the only user that the token can act for. If omitted, it can act for any user.", x-go-type-skip-optional-pointer: true}
        person: {type: string, description: "The user name under which you hold seats. Omitted if your credentials don't identify a person.", x-go-type-skip-optional-pointer: true}
        issuer: {type: string, description: "For OpenID Connect, the issuer URL of the identity provider.", x-go-type-skip-optional-pointer: true}
        subject: {type: string, description: "For OpenID Connect, your id at the identity provider (the `sub` claim).", x-go-type-skip-optional-pointer: true}
        token: {$ref: "#/components/schemas/Token"}
        customer: {type: string, minLength: 1, maxLength: 254, description: "Limits the token to this customer's contracts, and to their instances, pools and license requests.", x-go-type-skip-optional-pointer: true}
        only: {type: string, minLength: 1, maxLength: 9, pattern: ^(reports|help-desk|observe|shop|slurm)$, description: "Limits the role to one task: `reports` or `slurm` for an auditor, `help-desk` for a site operator, or `observe` or `shop` for an operator.", x-go-type-skip-optional-pointer: true}
        names: {type: boolean, description: "If true, the token may see real names in reports instead of pseudonyms.", x-go-type-skip-optional-pointer: true}
        vendor: {type: string, minLength: 1, maxLength: 64, pattern: "^[A-Za-z0-9][A-Za-z0-9._-]*$", description: "For the `vendor` role, the name of the vendor. It is needed only if the cluster has several vendors.", x-go-type-skip-optional-pointer: true}
      example:
        kind: token
        actor: token-7
        role: client
        pools: [design]
    Use:
      type: object
      additionalProperties: false
      description: A request for uses of a counted product (rule X2).
      required: [product, user, client]
      properties:
        pool: {type: string, minLength: 1, maxLength: 64, pattern: "^[A-Za-z0-9][A-Za-z0-9._-]*$", description: "The pool to check out from. If you omit it, licet chooses among the pools that the token and the user may use (rule K8).", x-go-type-skip-optional-pointer: true}
        product: {$ref: "#/components/schemas/Name"}
        vendor: {type: string, minLength: 1, maxLength: 64, pattern: "^[A-Za-z0-9][A-Za-z0-9._-]*$", description: The vendor of the product. You need it only if you omit `pool` and several vendors have a product with this name., x-go-type-skip-optional-pointer: true}
        vendor_keys:
          type: array
          maxItems: 64
          description: The ids of the vendor keys that the program trusts. licet then considers only the pools of those vendors. If these keys can verify the proofs of some contracts, licet uses only those contracts.
          items: {$ref: "#/components/schemas/KeyID"}
          x-go-type: "[]string"
          x-go-type-skip-optional-pointer: true
        user: {$ref: "#/components/schemas/User"}
        client: {$ref: "#/components/schemas/ClientName"}
        count: {type: integer, format: uint64, minimum: 1, maximum: 1000000000, description: The number of uses. Defaults to 1., x-go-type-skip-optional-pointer: true}
        groups:
          type: array
          maxItems: 64
          description: The groups that the user belongs to. They are ignored unless the pool has `trust_caller_groups` (rule W2).
          items: {$ref: "#/components/schemas/NameOfGroup"}
          x-go-type: "[]string"
          x-go-type-skip-optional-pointer: true
        released: {type: string, format: date-time, description: The release date of the program. licet checks it if the contract covers only releases up to a certain date (rule C7)., minLength: 20, maxLength: 35}
        reserve: {type: boolean, default: false, description: "Sets the uses aside until you settle them, instead of spending them (rule X4).", x-go-type-skip-optional-pointer: true}
        ttl: {type: integer, format: uint32, minimum: 1, maximum: 2592000, description: "Only with `reserve`: the reservation's lease time in seconds. Defaults to 3,600.", x-go-type-skip-optional-pointer: true}
      example: {product: export, user: ann@acme.example, client: ws-17, count: 3}
    Settlement:
      type: object
      additionalProperties: false
      description: The end of a reservation of uses.
      required: [reservation, count]
      properties:
        reservation: {type: string, minLength: 1, maxLength: 128, description: "The secret from the reservation's response."}
        count: {type: integer, format: uint64, minimum: 0, maximum: 1000000000, description: "The uses to spend, at most as many as were reserved. Send 0 if the work has failed."}
      example: {reservation: bm90LXNlY3JldC1qdXN0LWFuLWV4, count: 2}
    UsesDone:
      type: object
      additionalProperties: false
      description: Uses that were spent or reserved.
      required: [pool, product, count, balance]
      properties:
        pool: {$ref: "#/components/schemas/Name"}
        product: {$ref: "#/components/schemas/Name"}
        count: {$ref: "#/components/schemas/Count"}
        reservation: {type: string, description: The secret with which you settle reserved uses. Omitted in a dry run., x-go-type-skip-optional-pointer: true}
        reserved_until: {type: string, format: date-time, description: When the reservation ends unless it is settled.}
        balance: {$ref: "#/components/schemas/UseBalance"}
        asked: {type: string, description: The hash of the request as the node received it. Only set if you sent `Licet-Prove` (rule C6). docs/internals/formats.md describes how it is computed., x-go-type-skip-optional-pointer: true}
      example:
        pool: exports
        product: export
        count: 3
        balance: {quantity: 500, used: 3, reserved: 0, left: 497, overage: 0, overdraft_left: 0}
    UseBalance:
      type: object
      additionalProperties: false
      description: The uses of a counted product that are valid now (rule X1). A monthly allowance counts with its current month.
      required: [quantity, used, reserved, left, overage, overdraft_left]
      properties:
        quantity: {type: integer, format: uint64, minimum: 0, description: "The uses that were sold, without the overdraft."}
        used: {type: integer, format: uint64, minimum: 0, description: "The uses that were spent, including `overage`."}
        reserved: {type: integer, format: uint64, minimum: 0, description: The uses that wait to be settled.}
        left: {type: integer, format: uint64, minimum: 0, description: The part of `quantity` that is neither spent nor reserved.}
        overage: {type: integer, format: uint64, minimum: 0, description: The uses that were spent from the overdraft.}
        overdraft_left: {type: integer, format: uint64, minimum: 0, description: The further uses that the overdraft allows.}
        returns: {type: string, format: date-time, description: "When the next month's uses, or those of a later order, arrive."}
        expires: {type: string, format: date-time, description: When the first of the uses that are left expire.}
        may_be_low: {type: boolean, description: "True if the cluster was rebuilt or recovered, so that `used` may be too low (rule X5).", x-go-type-skip-optional-pointer: true}
    MonthOfUses:
      type: object
      additionalProperties: false
      description: The uses of a counted product in a calendar month.
      required: [used, overage]
      properties:
        used: {type: integer, format: uint64, minimum: 0, description: "The uses that were spent, including `overage`."}
        overage: {type: integer, format: uint64, minimum: 0, description: The uses that were spent from the overdraft.}
        left: {type: integer, format: uint64, minimum: 0, description: "The uses that are left now, or in a past month after its last use. Omitted for a past month without one."}
    UseReport:
      type: object
      additionalProperties: false
      description: The uses of counted products in a period, and their present balances.
      required: [from, to, by, products, entries]
      properties:
        from: {type: string, format: date-time}
        to: {type: string, format: date-time}
        by: {type: string, description: "What each entry adds up: `day`, `user` or `department`."}
        products:
          type: array
          items: {$ref: "#/components/schemas/UseForecast"}
        entries:
          type: array
          items: {$ref: "#/components/schemas/UseEntry"}
        more: {type: boolean, description: "True if a list was cut at 10,000 items. Ask for one product, one customer or fewer days.", x-go-type-skip-optional-pointer: true}
      example:
        from: "2026-09-01T00:00:00Z"
        to: "2026-09-08T00:00:00Z"
        by: day
        products: []
        entries: []
    UseForecast:
      type: object
      additionalProperties: false
      description: The balance of a customer's counted product, over all their contracts.
      required: [product, balance, recent, recent_days]
      properties:
        customer: {type: string, description: The hosted customer., x-go-type-skip-optional-pointer: true}
        vendor: {type: string, description: The name of the vendor., x-go-type-skip-optional-pointer: true}
        product: {$ref: "#/components/schemas/Name"}
        balance: {$ref: "#/components/schemas/UseBalance"}
        recent: {type: integer, format: uint64, minimum: 0, description: The uses that were spent in the last `recent_days`.}
        recent_days: {type: integer, format: uint64, minimum: 0, description: "The days since the first use of the last 30 days, including today."}
        runs_out: {type: string, format: date-time, description: "The day on which nothing is left at the recent rate. Omitted if uses return first, or last for over ten years."}
    UseEntry:
      type: object
      additionalProperties: false
      description: The uses of one product on a day, by a user or by a department.
      required: [product, of, used, overage, denied]
      properties:
        customer: {type: string, description: The hosted customer., x-go-type-skip-optional-pointer: true}
        vendor: {type: string, description: The name of the vendor., x-go-type-skip-optional-pointer: true}
        product: {$ref: "#/components/schemas/Name"}
        of: {type: string, description: "The day, the user or the department. Empty for the uses that have none."}
        used: {type: integer, format: uint64, minimum: 0, description: "The uses that were spent, including `overage`."}
        overage: {type: integer, format: uint64, minimum: 0, description: The uses that were spent from the overdraft.}
        denied: {type: integer, format: uint64, minimum: 0, description: The requests that were denied for lack of uses or by a limit.}
    Name: {description: "The name of a vendor, instance, area, product or pool. It starts with a letter or digit, and can also contain dots, underscores and hyphens.", type: string, minLength: 1, maxLength: 64, pattern: "^[A-Za-z0-9][A-Za-z0-9._-]*$", x-go-type: string}
    Line: {description: "One line of text without control characters, up to 254 bytes of UTF-8.", type: string, minLength: 1, maxLength: 254, x-go-type: string}
    Time: {description: A timestamp in RFC 3339 format., type: string, format: date-time, minLength: 20, maxLength: 35, x-go-type: time.Time}
    NodeID: {description: The id of a node., type: string, minLength: 1, maxLength: 63, pattern: "^[a-z0-9][a-z0-9-]*$", x-go-type: string}
    Count: {description: A number of named users or seats., type: integer, format: uint64, minimum: 0, maximum: 1000000000, x-go-type: uint64}
    Quantities:
      description: A map from area name to a number, with up to 64 entries. Area names follow the same rules as other names.
      type: object
      maxProperties: 64
      additionalProperties: {$ref: "#/components/schemas/Count"}
      example: {primary: 15, extranet: 20}
    SomeQuantities:
      description: A map from area name to a number, with 1 to 64 entries.
      type: object
      minProperties: 1
      maxProperties: 64
      additionalProperties: {$ref: "#/components/schemas/Count"}
      example: {primary: 15}
    ContractName: {description: "A contract's id, or `VENDOR:ID` if several vendors use that id. `own:POOL` takes the place of a contract for the resource pool POOL (rule V4).", type: string, minLength: 1, maxLength: 64, pattern: "^([A-Za-z0-9][A-Za-z0-9._-]{0,63}:)?[A-Za-z0-9][A-Za-z0-9._-]{0,63}$", x-go-type: string}
    VendorAdmission:
      type: object
      additionalProperties: false
      required: [name, keys]
      properties:
        name: {$ref: "#/components/schemas/Name"}
        keys: {type: string, minLength: 1, maxLength: 16384, description: "Up to 16 public keys in PEM format, highest rank first. A key can revoke the keys that follow it."}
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
          description: The ids of the vendor's active keys, highest rank first.
        admitted: {type: string, format: date-time, description: When the vendor was added. Omitted if the cluster was created with this vendor.}
        removed: {type: string, format: date-time, description: "When the vendor was removed, if it was."}
        contracts: {type: integer, format: uint64, minimum: 0, description: The number of contracts that were removed or restored with the vendor. Only set in responses to writes., x-go-type-skip-optional-pointer: true}
        tokens: {type: integer, format: uint64, minimum: 0, description: The number of tokens that were revoked. Only set in the response to a removal., x-go-type-skip-optional-pointer: true}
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
          description: The cluster's first vendor, followed by the others sorted by name.
