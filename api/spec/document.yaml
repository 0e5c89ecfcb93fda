# The beginning of api/openapi.yaml. The routes of a tag are in the file of its name; route.go and main.go explain the notation.
openapi: 3.0.3
info:
  title: licet
  version: "1"
  license: {name: Apache-2.0, url: "https://www.apache.org/licenses/LICENSE-2.0"}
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
  - url: /
security:
  - bearer: []
tags:
  - {name: contracts, description: "Signed contracts, which say what a vendor has sold to a customer."}
  - {name: vendors, description: The vendors whose contracts the cluster accepts.}
  - {name: customers, description: The customers that a vendor hosts on its cluster.}
  - name: instances
    description: Installations of an application, each with an allocation of a contract's named users.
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
components:
  securitySchemes:
    # Generators make a type of this name, so no schema may have it.
    bearer:
      type: http
      scheme: bearer
      description: >-
        An API token, a token from the node's configuration, or a token from an OpenID Connect identity provider. An
        instance can also use its license key for a few of its own routes (docs/reference/roles.md).
