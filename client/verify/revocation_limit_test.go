package verify

import (
	"testing"
	"time"
)

func TestAnswersAreBounded(t *testing.T) {
	t.Parallel()
	r := &revocations{remote: newRemote(nil, nil), answers: map[tokenHash]answer{}}
	defer r.remote.close()
	for n := range maxAnswers + 10 {
		r.finish(tokenHash{byte(n), byte(n >> 8), byte(n >> 16)}, &question{answer: answer{asked: time.Now()}})
	}
	if len(r.answers) != maxAnswers {
		t.Errorf("%d answers", len(r.answers))
	}
}
