# Code generated from api/spec by `make generate`. DO NOT EDIT.
overlay: 1.0.0
info: {title: The Go types of package apiv1, version: "1"}
actions:
  - target: $['components']['schemas']['AuditRow']['properties']['facts']
    update: {x-go-type: "map[string]Fact"}
  - target: $['components']['schemas']['Checkout']['properties']['parts']
    update: {x-go-type: "[]CheckoutPart"}
  - target: $['components']['schemas']['Condition']['properties']['code']
    update: {x-go-type: Code}
  - target: $['components']['schemas']['Condition']['properties']['facts']
    update: {x-go-type: "map[string]Fact"}
  - target: $['components']['schemas']['Product']['properties']['model']
    update: {x-go-type: Model}
  - target: $['components']['schemas']['InstanceChange']['properties']['allocation']
    update: {x-go-type: Quantities}
  - target: $['components']['schemas']['VendorKeyLimits']['properties']['users']
    update: {x-go-type: Quantities}
  - target: $['components']['schemas']['VendorKeyLimits']['properties']['products']
    update: {x-go-type: Quantities}
  - target: $['components']['schemas']['Found']['properties']['resources']
    update: {x-go-type: "[]FoundResource"}
  - target: $['components']['schemas']['Denial']['properties']['facts']
    update: {x-go-type: "map[string]Fact"}
  - target: $['components']['schemas']['PersonEvent']['properties']['facts']
    update: {x-go-type: "map[string]Fact"}
  - target: $['components']['schemas']['PersonChance']['properties']['code']
    update: {x-go-type: Code}
  - target: $['components']['schemas']['PersonChance']['properties']['facts']
    update: {x-go-type: "map[string]Fact"}
  - target: $['components']['schemas']['PoolRequest']
    update: {x-go-type: PoolDefinition}
  - target: $['components']['schemas']['Pool']['properties']['maintenance']
    update: {x-go-type: "[]Maintenance"}
  - target: $['components']['schemas']['RejectedRow']['properties']['code']
    update: {x-go-type: Code}
  - target: $['components']['schemas']['Problem']['properties']['code']
    update: {x-go-type: Code}
  - target: $['components']['schemas']['Problem']['properties']['facts']
    update: {x-go-type: "map[string]Fact"}
  - target: $['components']['schemas']['Conversion']['properties']['handle']
    update: {x-go-type: Handle}
  - target: $['components']['schemas']['Ticket']['properties']['state']
    update: {x-go-type: TicketState}
  - target: $['components']['schemas']['SomeQuantities']
    update: {x-go-type: Quantities}
