package auditquery

import (
	"testing"

	"github.com/go-json-experiment/json"
)

// A node refuses a question with a member that it does not know, and is reported as too old. That
// needs no feature level as long as a new member is sent only by the questions that use it.
func TestUnusedMembersOfAQuestionAreNotSent(t *testing.T) {
	t.Parallel()
	const want = `{"terms":{"mode":"","filter":{}},"after":0,"before":0,"limit":0,"from":"","to":"",` +
		`"request_id":"","remote":"","accessor":"","display_name":"","application":""}`
	if got, err := json.Marshal(question{}); err != nil || string(got) != want {
		t.Errorf("older nodes would refuse every question; give the new member omitzero: %s, %v", got, err)
	}
}
