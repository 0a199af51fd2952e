package approle

// This file exports internals to the tests in package approle_test.

var CheckCredentials = checkCredentials
