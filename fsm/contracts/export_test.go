package contracts

// This file gives the tests in package contracts_test the private names that they need.

const MaxBacklog = maxBacklog
