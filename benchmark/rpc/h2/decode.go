package h2

import (
	"bytes"

	"golang.org/x/net/http2/hpack"
)

// maxHeaderBytes is the maximum size of a response's headers, both before and after HPACK decoding. Only long
// error messages come close to this limit.
const maxHeaderBytes = 64 << 10

// headers are the response headers that we use.
type headers struct {
	status, contentType, grpcStatus, grpcMessage string
	size                                         uint32
}

// decoder decodes HPACK header blocks. Nearly all responses have the same headers and trailers, so it
// caches the last two blocks. A block is cached only if it consists entirely of references to the HPACK
// table, and it stays valid until that table changes.
type decoder struct {
	hpack    *hpack.Decoder
	list     headers // headers decoded from the current block
	cache    [2]cachedBlock
	nextSlot int // index of the cache entry to replace next

	partialBlock []byte // incomplete header block that continues in the next frame
	stream       uint32 // stream ID of the incomplete block, or 0
	endsStream   bool   // whether the incomplete block ends its stream
}

type cachedBlock struct {
	block []byte // empty if the entry is unused
	list  headers
}

// maxCachedBlock is the size in bytes of the largest header block that is cached.
const maxCachedBlock = 32

func (d *decoder) init() {
	d.hpack = hpack.NewDecoder(4096, func(f hpack.HeaderField) {
		d.list.size += f.Size()
		switch f.Name {
		case ":status":
			d.list.status = f.Value
		case "content-type":
			d.list.contentType = f.Value
		case "grpc-status":
			d.list.grpcStatus = f.Value
		case "grpc-message":
			d.list.grpcMessage = f.Value
		}
	})
	d.hpack.SetMaxStringLength(maxHeaderBytes)
}

// decode decodes a complete header block. The result is valid until decode is called again.
func (d *decoder) decode(block []byte) (*headers, error) {
	for i := range d.cache {
		if k := &d.cache[i]; len(block) > 0 && bytes.Equal(k.block, block) {
			return &k.list, nil
		}
	}

	d.list = headers{}
	if _, err := d.hpack.Write(block); err != nil {
		return nil, connError(errCompression, "cannot decode the header block: %v", err)
	}
	if err := d.hpack.Close(); err != nil {
		return nil, connError(errCompression, "cannot decode the header block: %v", err)
	}
	if d.list.size > maxHeaderBytes {
		return nil, connError(errEnhanceYourCalm, "headers of %d bytes exceed the size limit", d.list.size)
	}

	d.updateCache(block)
	return &d.list, nil
}

// updateCache caches a decoded header block. If the block may have modified the HPACK table, it clears the
// cache instead.
func (d *decoder) updateCache(block []byte) {
	switch {
	case !onlyIndexed(block):
		d.cache = [2]cachedBlock{}
	case len(block) <= maxCachedBlock:
		k := &d.cache[d.nextSlot]
		k.block, k.list = append(k.block[:0], block...), d.list
		d.nextSlot = 1 - d.nextSlot
	}
}
