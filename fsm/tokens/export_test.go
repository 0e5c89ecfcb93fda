package tokens

// This file gives the tests in package tokens_test the private names that they need.

const TokenUsesAtOnce = tokenUsesAtOnce
