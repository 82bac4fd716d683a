// A table of the msgpack formats by their first byte, with just enough detail to skip any value.

const SIZE_1 = 1 << 8
const SIZE_2 = 2 << 8
const SIZE_4 = 4 << 8
export const CONTAINER = 1 << 12
export const PAIRS = 1 << 13
export const ILLEGAL = 1 << 14

/** The size in bytes of the length field that follows the lead byte: 0, 1, 2 or 4. */
export function lengthSize(form: number): number {
  return (form >> 8) & 7
}

/**
 * Describes the value that follows each lead byte. An entry has three parts. Bits 0 to 7 are a
 * fixed length. Bits 8 to 10 are the size of a length field in the input, which adds to the fixed
 * length. The higher bits are flags. Lengths count bytes, except in a container, where they count
 * elements or pairs.
 */
export const VALUE_FORMS = new Uint16Array(256)
VALUE_FORMS.fill(CONTAINER | PAIRS, 0x80, 0x90)
VALUE_FORMS.fill(CONTAINER, 0x90, 0xa0)
for (let length = 0; length < 16; length++) {
  VALUE_FORMS[0x80 | length] |= length
  VALUE_FORMS[0x90 | length] |= length
  VALUE_FORMS[0xa0 | length] = length
  VALUE_FORMS[0xb0 | length] = 16 | length
}
// nil, false and true are 0xc0, 0xc2 and 0xc3; 0xc1 has never been given a meaning.
VALUE_FORMS[0xc1] = ILLEGAL
// bin 8 to 32, then ext 8 to 32, which have a byte for their type.
VALUE_FORMS.set([SIZE_1, SIZE_2, SIZE_4, SIZE_1 | 1, SIZE_2 | 1, SIZE_4 | 1], 0xc4)
// float 32 and 64, uint 8 to 64, int 8 to 64, fixext 1 to 16.
VALUE_FORMS.set([4, 8, 1, 2, 4, 8, 1, 2, 4, 8, 2, 3, 5, 9, 17], 0xca)
// str 8, and the old raw 16 and 32, which later became str 16 and 32.
VALUE_FORMS.set([SIZE_1, SIZE_2, SIZE_4], 0xd9)
VALUE_FORMS.set([CONTAINER | SIZE_2, CONTAINER | SIZE_4], 0xdc)
VALUE_FORMS.set([CONTAINER | PAIRS | SIZE_2, CONTAINER | PAIRS | SIZE_4], 0xde)
