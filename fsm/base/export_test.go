package base

// This file gives the tests in package base_test the private names that they need.

const MaxPrices = maxPrices
