package errs

// TooLargeToStore is the BadRequest for a write that does not fit into one raft entry. It has its own type so that
// the API can add which field of the request is the largest.
type TooLargeToStore struct{ Text string }

func (e *TooLargeToStore) Error() string { return e.Text }

func (e *TooLargeToStore) Unwrap() error { return BadRequest }
