# The beginning of api/openapi.yaml. The routes of a tag are in the file of its name; route.go and main.go explain the notation.
openapi: 3.0.3
info:
  title: licet
  version: "1"
  license: {name: Apache-2.0, url: "https://www.apache.org/licenses/LICENSE-2.0"}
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
  - url: /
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
  - {name: requests, description: A customer's requests to the vendor.}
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
components:
  securitySchemes:
    # Generators make a type of this name, so no schema may have it.
    bearer:
      type: http
      scheme: bearer
      description: An API token, or one from the node's configuration or an OpenID Connect issuer. A license key opens a few routes of its instance (docs/roles.md).
