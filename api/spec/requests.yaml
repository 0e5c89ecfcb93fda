routes:
  - route: GET /v1/requests
    operationId: listRequests
    kinds: [read, MayReadRequests]
    summary: Lists license requests, oldest first (rule A7).
    parameters: [LicenseRequestFilter, AfterNumber, Limit]
    responses:
      200: {description: A page of requests., schema: LicenseRequestList}
    problems: [contract_ambiguous]
    client: |
      // LicenseRequests lists one page of a contract's license requests, with which administrators ask the
      // vendor for more licenses. An empty contract selects all contracts.
      LicenseRequests(contract string, page NumberPage)?ofContract=contract&after=page.After&limit=page.Limit

      // AllLicenseRequests iterates over a contract's license requests, or over all requests if contract is empty.
      AllLicenseRequests(contract string)?ofContract=contract&after=0

  - route: POST /v1/requests
    operationId: openRequest
    kinds: [write, MayOpenRequests]
    summary: Opens a license request, which asks the vendor for more licenses or to move licenses between areas.
    description: >-
      The request stays open until a contract revision lists it in `answers`, or until it is rejected or withdrawn
      (rule A7).
    body: {schema: LicenseRequestOpening}
    responses:
      200: {description: The request that a dry run would create., schema: LicenseRequest}
      201: {description: The new request., schema: LicenseRequest, headers: [Location]}
    problems: [contract_ambiguous, contract_not_found, request_limit_reached, request_too_large, request_too_small]
    client: OpenRequest(opening apiv1.LicenseRequestOpening)

  - route: GET /v1/requests/{request}
    operationId: getRequest
    kinds: [read, MayReadRequests]
    summary: Returns a license request.
    parameters: [LicenseRequestID]
    responses:
      200: {description: The request., schema: LicenseRequest}
    problems: [request_not_found]
    client: LicenseRequest(id uint64)

  - route: POST /v1/requests/{request}/close
    operationId: closeRequest
    kinds: [write, MayCloseRequests]
    summary: Rejects or withdraws an open license request (rule A7).
    parameters: [LicenseRequestID]
    body: {schema: LicenseRequestClosing}
    responses:
      200: {description: The request., schema: LicenseRequest}
    problems: [request_not_found, request_closed]
    client: CloseRequest(id uint64, closing apiv1.LicenseRequestClosing)

parameters:
  LicenseRequestFilter:
    name: contract
    in: query
    description: Lists only the requests for this contract.
    schema: ContractName
  LicenseRequestID:
    name: request
    in: path
    required: true
    description: The request's number.
    schema: {type: integer, format: uint64, minimum: 1, maximum: 9007199254740991}
    example: 3

schemas:
  LicenseRequestOpening:
    required: [contract, seats]
    properties:
      contract: ContractName
      area: {type: string, minLength: 1, maxLength: 64, pattern: "^[A-Za-z0-9][A-Za-z0-9._-]*$", x-go-type: string,
        description: "The area that needs more named-user licenses. Set either `area` or `product`."}
      product: {type: string, minLength: 1, maxLength: 64, pattern: "^[A-Za-z0-9][A-Za-z0-9._-]*$", x-go-type: string,
        description: The product that needs more seats.}
      seats:
        type: integer
        format: uint64
        minimum: 1
        maximum: 1000000000
        description: >-
          The number of licenses or seats to request. For an area, the minimum is 5 unless you are moving licenses.
      from: {type: string, minLength: 1, maxLength: 64, pattern: "^[A-Za-z0-9][A-Za-z0-9._-]*$", x-go-type: string,
        description: The area to move the licenses from.}
      note: {type: string, minLength: 1, maxLength: 500, description: A one-line note for the vendor.}
    example: {contract: acme-2026, area: primary, seats: 5}

  LicenseRequestClosing:
    required: [as]
    properties:
      as: {type: string, enum: [rejected, withdrawn], x-go-type: string,
        description: "Whether the request is `rejected` or `withdrawn`."}
      note: {type: string, minLength: 1, maxLength: 500, description: A one-line note that explains why.}
    example: {as: withdrawn}

  LicenseRequest:
    description: A customer's request to the vendor for more licenses.
    required: [id, contract, area, seats, state, opened]
    properties:
      id: {type: integer, format: uint64, minimum: 1}
      contract: ContractName
      area: Name
      product: {type: string,
        description: "The product for which seats are requested. `area` then contains the product's name too."}
      seats: Count
      from: {type: string, description: The area to move the licenses from.}
      note: {type: string}
      state: {type: string, enum: [open, answered, rejected, withdrawn], x-go-type: string}
      opened: {type: string, format: date-time}
      closed: {type: string, format: date-time}
      revision: {type: integer, format: uint64, minimum: 1,
        description: The contract revision that fulfilled the request.}
      answer: {type: string, description: The note that was given when the request was closed.}
    example: {id: 3, contract: acme-2026, area: primary, seats: 5, state: open, opened: "2026-09-01T08:01:00Z"}

  LicenseRequestList:
    required: [requests]
    properties:
      requests: {type: array, items: LicenseRequest}
      next: {type: integer, format: uint64, minimum: 1,
        description: "The value of `after` for the next page. Omitted on the last page."}
