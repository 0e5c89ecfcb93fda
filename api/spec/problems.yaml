# The response for each status of a problem. `codes` are those of api/problem.go; the codes of the rules come from fsm/refusal_codes.go.
refusals:
  - name: BadRequest
    status: 400
    description: The request is malformed.
    codes: [bad_request]
  - name: Unauthorized
    status: 401
    description: The token is missing or wrong.
    codes: [unauthorized]
    headers: [WWW-Authenticate]
  - name: Forbidden
    status: 403
    description: Your role does not allow it, it is not yours, or that user may not have it.
    headers: [Index, Term, Licet-Dry-Run, Licet-Repeated, RequestKey, Challenge]
  - name: NotFound
    status: 404
    description: It does not exist.
    codes: [audit_row_not_found, member_not_found, profiling_off, route_not_found]
    headers: [Index, Term, Licet-Age-Ms, Licet-Dry-Run, Licet-Repeated, RequestKey]
  - name: MethodNotAllowed
    status: 405
    description: The path does not have this method. Only requests that no operation describes get this answer.
    codes: [method_not_allowed]
    headers: [Allow]
  - name: Conflict
    status: 409
    description: A rule does not allow it.
    codes: [customer_exists, gossip_plain, leader_only, member_refused, rotation_incomplete, site_answers, wrong_cluster]
    headers: [Index, Term, Licet-Dry-Run, Licet-Repeated, RequestKey]
  - name: Gone
    status: 410
    description: It was removed or has ended.
    headers: [Index, Term, Licet-Age-Ms, Licet-Dry-Run, Licet-Repeated, RequestKey]
  - name: PreconditionFailed
    status: 412
    description: What the request replaces does not have the revision in `If-Match`.
    headers: [Index, Term, Licet-Dry-Run, Licet-Repeated, RequestKey]
  - name: TooLarge
    status: 413
    description: The body is too large.
    codes: [body_too_large]
  - name: MediaType
    status: 415
    description: The body has the wrong media type.
    codes: [unsupported_media_type]
  - name: Unprocessable
    status: 422
    description: The content is refused.
    codes: [backup_invalid]
    headers: [Index, Term, Licet-Dry-Run, Licet-Repeated, RequestKey]
  - name: TooManyRequests
    status: 429
    description: You send too many requests. Any operation except getHealth and getReadiness can answer this, without listing it.
    codes: [rate_limited]
    headers: [Retry-After]
  - name: Internal
    status: 500
    description: The node failed. The outcome of a write is not known.
    codes: [internal]
    headers: [Index, Term, Licet-Age-Ms, Licet-Dry-Run, RequestKey]
  - name: Unsupported
    status: 501
    description: This node can't do that.
    codes: [unsupported]
    headers: [RequestKey]
  - name: Unavailable
    status: 503
    description: The node can't serve this now; nothing was changed.
    codes: [clock_skew, no_leader, not_ready, overloaded, shutting_down, storage_failed]
    headers: [Index, Term, Licet-Age-Ms, Licet-Dry-Run, Licet-Repeated, RequestKey, Retry-After]
  - name: TimedOut
    status: 504
    description: Time ran out.
    codes: [index_timeout, outcome_unknown, timeout]
    headers: [Index, Term, Licet-Age-Ms, Licet-Dry-Run, RequestKey]

headers:
  Index:
    name: Licet-Index
    description: The Raft index of the state or entry that decided, if there is one.
    schema: {type: integer, format: uint64, minimum: 0}
  Term:
    name: Licet-Term
    description: The Raft term of the state that was read, if there is one.
    schema: {type: integer, format: uint64, minimum: 0}
  RequestKey:
    name: Idempotency-Key
    description: The request id, if the node passed a write on.
    schema: RequestID
  Allow:
    description: The methods that the path has.
    required: true
    schema: {type: string}
  Retry-After:
    description: When to try again, in seconds.
    required: true
    schema: {type: integer, minimum: 1}
  Challenge:
    name: WWW-Authenticate
    description: "Present with `forbidden`: error insufficient_scope (RFC 6750)."
    schema: {type: string}
  WWW-Authenticate:
    description: The required scheme, and error invalid_token if the token is not valid (RFC 6750).
    required: true
    schema: {type: string}

schemas:
  RejectedRow:
    required: [line, code]
    properties:
      line: {type: integer, format: uint32, minimum: 1, description: The line of the file.}
      code: {type: string, pattern: "^[a-z][a-z_]*$", x-go-type: Code, description: A Code.}

  Code:
    description: The codes of problems that this version knows. Codes are stable; newer versions may add some.
    type: string

  Problem:
    description: An RFC 9457 problem.
    required: [type, title, status, detail, code, request_id]
    properties:
      type: {type: string, description: "`urn:licet:problem:` and the code."}
      title: {type: string, description: The code in words.}
      status: {type: integer, minimum: 400, maximum: 599, description: The HTTP status.}
      detail: {type: string, description: "What happened, with the numbers behind it."}
      code: {type: string, pattern: "^[a-z][a-z_]*$", x-go-type: Code, description: "A Code, or one that a newer version added."}
      request_id: {type: string, description: The answer's `Licet-Request-Id`.}
      next: {type: string, description: What to do about it.}
      facts:
        description: The numbers and names behind the detail.
        type: object
        additionalProperties:
          oneOf:
            - {type: integer, format: int64}
            - {type: string}
        x-go-type: map[string]Fact
      rows: {type: array, items: RejectedRow, description: "The rows of a list that were refused: up to 1,000 of them."}
    example:
      type: urn:licet:problem:contract_exhausted
      title: Contract exhausted
      status: 409
      detail: "Contract acme-2026, area primary: 5 asked, 0 free (30 of 30 allocated)."
      code: contract_exhausted
      request_id: 01J9ZQ4T3M8Y6V0R5W2K7C1XBN
      next: Ask for no more than is free, reduce what has been given out, or ask the vendor for more.
      facts: {contract: acme-2026, area: primary, asked: 5, free: 0, allocated: 30, max: 30}
