// Concatenates pieces of two buffers. src/pieces.ts builds the list.
import { TEXT_PIECE_FLAG } from "./layout";

// `list` holds the position and size of each piece, with TEXT_PIECE_FLAG set for text pieces. `source` and `text` are
// base addresses. May read and write 31 bytes past each piece. Returns the end address.
export function pieces(count: u32, list: usize, source: usize, text: usize, out: usize): usize {
  for (; count > 0; count--, list += 8) {
    const word: u32 = load<u32>(list, 4);
    const size: usize = word & ~TEXT_PIECE_FLAG;
    const from: usize = load<u32>(list) + (word == size ? source : text);
    v128.store(out, v128.load(from));
    v128.store(out, v128.load(from, 16), 16);
    for (let at: usize = 32; at < size; at += 16) v128.store(out + at, v128.load(from + at));
    out += size;
  }
  return out;
}
