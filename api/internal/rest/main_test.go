package rest_test

import (
	"testing"

	"github.com/signet-kms/signet/api"
	"github.com/signet-kms/signet/api/internal/rest"
)

// TestMain hands the real route table to the tests inside the package, which can't import it.
func TestMain(m *testing.M) {
	rest.TestAreas, rest.TestDescription = api.Areas, api.Description()
	m.Run()
}
