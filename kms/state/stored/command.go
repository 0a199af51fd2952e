package stored

// Command is one change to the state.
//
// Fields are never renamed, retyped or removed. A new field needs a new codec name and "omitempty", so that old
// encodings stay canonical. Its zero value must keep the old behaviour. It also needs a feature level, because older
// members stop when they meet an unknown field; see state.LevelOf.
//
// A command has an Apply method that takes the Txn of its subject. Package state lists the commands, and
// describes their optional methods.
type Command interface {
	IsCommand()
}

// Result returns a record as a command's result, which is an untyped nil if there is no record.
func Result[T any](record *T) any {
	if record == nil {
		return nil
	}
	return record
}

// SetIfPresent applies an optional field of a command.
func SetIfPresent[T any](to *T, from *T) {
	if from != nil {
		*to = *from
	}
}

// LevelIf returns level if set is true, and 0 otherwise.
func LevelIf(set bool, level uint64) uint64 {
	if set {
		return level
	}
	return 0
}
