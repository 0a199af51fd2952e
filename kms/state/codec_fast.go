package state

import (
	"github.com/signet-kms/signet/kms/state/internal/msgpack"
	"github.com/signet-kms/signet/kms/state/stored"
)

func (e *envelope) AppendTo(b []byte) []byte {
	r := msgpack.NewMap(b)
	r.TrueIf('a', e.Again)
	r.Bytes('b', e.Body)
	r.BytesIf('c', e.Caller)
	r.Unsigned('e', e.Epoch)
	r.Unsigned('k', uint64(e.Kind))
	r.BytesIf('m', e.Mount)
	if o := e.Once; o != nil {
		r.Name('o')
		once := msgpack.NewMap(r.Buf)
		once.Text('c', o.Caller)
		once.Bytes('k', o.Key)
		once.Bytes('r', o.Request)
		r.Buf = once.Done()
	}
	r.Bytes('p', e.Proposal)
	r.UnsignedIf('r', e.Rights)
	r.Unsigned('s', e.Seq)
	r.Signed('t', e.At)
	return r.Done()
}

func (e *envelope) DecodeFrom(b []byte) bool {
	var out envelope
	r := msgpack.Reader{Buf: b}
	f := r.MapHeader()
	for name := r.Next(&f); name != 0; name = r.Next(&f) {
		switch name {
		case 'a':
			out.Again = r.TrueIf()
		case 'b':
			out.Body = r.BytesView() // Body may alias the input, because Decode parses it immediately
		case 'c':
			out.Caller = r.BytesIf()
		case 'e':
			out.Epoch = r.Unsigned()
		case 'k':
			out.Kind = Kind(r.Unsigned16())
		case 'm':
			out.Mount = r.BytesIf()
		case 'o':
			out.Once = &stored.Once{}
			out.Once.Decode(&r)
		case 'p':
			out.Proposal = r.Bytes()
		case 'r':
			out.Rights = r.UnsignedIf()
		case 's':
			out.Seq = r.Unsigned()
		case 't':
			out.At = r.Signed()
		default:
			r.Bad = true
		}
	}
	if r.Require(f, "bekpst"); !r.Done() {
		return false
	}
	*e = out
	return true
}

func (c *CreateToken) AppendTo(b []byte) []byte { return stored.AppendNewToken(b, c.Sum, &c.Token) }

func (c *CreateToken) DecodeFrom(b []byte) bool {
	sum, t, ok := stored.DecodeNewToken(b)
	if ok {
		c.Sum, c.Token = sum, t
	}
	return ok
}
