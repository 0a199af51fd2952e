package agent

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
)

// pkcs11Header begins each request of the module, in the machine's byte order. It must match send_request in
// cmd/signet-pkcs11/agent.c. The response is a result, followed by data.
type pkcs11Header struct {
	Protocol                uint32
	Operation, Slot, Object uint64
	Type                    uint64 // a mechanism or an attribute
	Hash, MGF, SaltLength   uint64 // for PSS
}

const (
	pkcs11Protocol   = 1
	pkcs11HeaderSize = 60
)

const (
	opSlots = 1 + iota
	opToken
	opMechanisms
	opMechanism
	opFind
	opAttribute
	opSignInit
	opSign
)

// A result is a return value of PKCS #11 (CK_RV).
type result uint32

const (
	ckrOK                    result = 0x000
	ckrSlotIDInvalid         result = 0x003
	ckrArgumentsBad          result = 0x007
	ckrAttributeSensitive    result = 0x011
	ckrAttributeTypeInvalid  result = 0x012
	ckrDataInvalid           result = 0x020
	ckrDataLenRange          result = 0x021
	ckrDeviceError           result = 0x030
	ckrFunctionNotSupported  result = 0x054
	ckrKeyHandleInvalid      result = 0x060
	ckrMechanismInvalid      result = 0x070
	ckrMechanismParamInvalid result = 0x071
	ckrObjectHandleInvalid   result = 0x082
	ckrFunctionRejected      result = 0x200
)

func (a *Agent) handlePKCS11(ctx context.Context, request []byte) []byte {
	data, rv := a.dispatch(ctx, request)
	return append(binary.NativeEndian.AppendUint32(nil, uint32(rv)), data...)
}

func (a *Agent) dispatch(ctx context.Context, request []byte) ([]byte, result) {
	var h pkcs11Header
	if _, err := binary.Decode(request, binary.NativeEndian, &h); err != nil || h.Protocol != pkcs11Protocol {
		a.report("rejected a request on the PKCS #11 socket",
			errors.New("it has an unknown format; use the module from the same release as the agent"))
		return nil, ckrDeviceError
	}
	if h.Slot >= uint64(len(a.keys)) {
		return nil, ckrSlotIDInvalid
	}
	k, data := a.keys[h.Slot], request[pkcs11HeaderSize:]
	switch h.Operation {
	case opSlots:
		var slots []byte
		for slot := range a.keys {
			slots = append(slots, ulongs(uint64(slot))...)
		}
		return slots, ckrOK
	case opToken:
		return tokenLabel(k.label), ckrOK
	case opMechanisms:
		return ulongs(abilitiesOf(k.view.Load().offered.Public()).mechanisms...), ckrOK
	case opMechanism:
		return abilitiesOf(k.view.Load().offered.Public()).mechanismInfo(h.Type)
	case opFind:
		return a.find(ctx, k, data)
	case opAttribute:
		if _, o := k.lookUp(h.Object); o != nil {
			return o.attribute(h.Type)
		}
		return nil, ckrObjectHandleInvalid
	case opSignInit, opSign:
		response, err := signPKCS11(ctx, k, h, data)
		if err != nil {
			a.report("cannot sign with "+k.String(), err)
			return nil, resultOf(err)
		}
		return response, ckrOK
	}
	return nil, ckrFunctionNotSupported
}

// tokenLabel returns exactly 32 bytes. A longer name ends in a hash, so that similar names keep distinct labels.
func tokenLabel(name string) []byte {
	if len(name) > 32 {
		return fmt.Appendf(nil, "%.23s-%.4x", name, sha256.Sum256([]byte(name)))
	}
	return fmt.Appendf(nil, "%-32s", name)
}

// find returns the handles of the objects that match a template, which has a type, a length, and a value for each
// attribute. It searches the offered version. A search by ID covers all versions, because that is how a tool finds its
// key again after a fork.
func (a *Agent) find(ctx context.Context, k *key, template []byte) (handles []byte, _ result) {
	wanted := attributes{}
	for len(template) > 0 {
		var field struct{ Type, Length uint64 }
		n, err := binary.Decode(template, binary.NativeEndian, &field)
		if template = template[n:]; err != nil || field.Length > uint64(len(template)) {
			return nil, ckrArgumentsBad
		}
		wanted[field.Type], template = template[:field.Length], template[field.Length:]
	}
	versions := k.view.Load().versions
	i := slices.IndexFunc(versions, func(v *version) bool { return bytes.Equal(v.objects[0].values[ckaID], wanted[ckaID]) })
	if i < 0 {
		versions, i = []*version{a.offer(ctx, k)}, 0
	}
	for _, o := range versions[i].objects {
		if o.matches(wanted) {
			handles = append(handles, ulongs(o.handle)...)
		}
	}
	return handles, ckrOK
}

// lookUp returns an object and its version, or nil.
func (k *key) lookUp(handle uint64) (*version, *object) {
	for _, v := range slices.Backward(k.view.Load().versions) {
		for i := range v.objects {
			if v.objects[i].handle == handle {
				return v, &v.objects[i]
			}
		}
	}
	return nil, nil
}

// ulongs encodes numbers as an array of CK_ULONG.
func ulongs(numbers ...uint64) (out []byte) {
	for _, n := range numbers {
		out = binary.NativeEndian.AppendUint64(out, n)
	}
	return out
}
