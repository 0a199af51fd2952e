package keysource

// PublicKeys returns the usable keys among an auth method's stored, pasted keys, each as SPKI DER.
func PublicKeys(pasted []string) (all [][]byte) {
	for _, text := range pasted {
		keys, _ := parsePasted(text) // a text with an error verifies nothing
		for _, k := range keys {
			if k.public != nil {
				all = append(all, k.spki)
			}
		}
	}
	return all
}
