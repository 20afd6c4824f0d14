import type { MessageBatch, Metadata } from "@mqb/sdk";
import { GrowingBuffer, slabBatch } from "@mqb/sdk/unstable";
import type { RowWriter } from "./to-json.ts";

const METADATA: Metadata = new Map([["mq_bridge.original_format", "parquet"]]);
const LINE_FEED = Buffer.from("\n");
const MAX_BATCH_BYTES = 8 * 1024 * 1024;
/** The pages of this many fields are read side by side. */
const TILE_FIELDS = 32;
const MAX_BLOCK_ROWS = 64;
const BLOCK_BYTES = 4 * 1024 * 1024;

/**
 * Collects rows as JSON Lines. It writes a block of rows in tiles of a few fields each, and joins the tiles at the end,
 * because visiting thousands of columns for each row would miss the CPU's caches at every value.
 */
export class RowBatcher {
  private readonly writer: RowWriter;
  /** The rows so far, block by block, then tile by tile, then row by row. */
  private readonly pieces = new GrowingBuffer();
  /** Piece `index` is `pieces[bounds[index] .. bounds[index + 1])`. */
  private bounds = [0];
  /** The number of rows of each block. */
  private blocks: number[] = [];
  private readonly tiles: number;
  /** The rows of the next block. It follows their size, so that large rows do not exceed a batch by much. */
  private blockRows = 1;
  private rowCount = 0;

  constructor(writer: RowWriter) {
    this.writer = writer;
    this.tiles = Math.max(Math.ceil(writer.fieldCount / TILE_FIELDS), 1);
  }

  get isFull(): boolean {
    return this.pieces.length >= MAX_BATCH_BYTES;
  }

  clear(): void {
    this.pieces.length = 0;
    this.bounds = [0];
    this.blocks = [];
    this.rowCount = 0;
  }

  /**
   * Adds between one and `max` rows, and returns their number.
   * @param firstRow Its index in the file, for errors.
   */
  addBlock(firstRow: number, max: number): number {
    const { writer, pieces, bounds, tiles } = this;
    const start = pieces.length;
    let rows = Math.min(max, this.blockRows);

    for (let tile = 0; tile < tiles; tile++) {
      const end = Math.min((tile + 1) * TILE_FIELDS, writer.fieldCount);
      for (let row = 0; row < rows; row++) {
        if (tile === 0) pieces.ascii("{");
        writer.writeFields(tile * TILE_FIELDS, end, firstRow + row, pieces);
        if (tile === tiles - 1) pieces.ascii("}\n");
        bounds.push(pieces.length);
        if (tile === 0 && this.isFull) rows = row + 1;
      }
    }

    this.blocks.push(rows);
    this.rowCount += rows;
    const fitting = Math.ceil((rows * BLOCK_BYTES) / (pieces.length - start));
    this.blockRows = Math.min(fitting, 2 * this.blockRows, MAX_BLOCK_ROWS);
    return rows;
  }

  /** Returns the rows in a buffer of their own, because a batch is still in use when the next one is built. */
  finish(): MessageBatch {
    const { pieces, bounds, tiles } = this;
    const out = new GrowingBuffer(pieces.length);
    const starts = new Uint32Array(this.rowCount);
    const ends = new Uint32Array(this.rowCount);

    let count = 0;
    for (const rows of this.blocks) {
      const firstPiece = count * tiles;
      for (let row = 0; row < rows; row++) {
        starts[count] = out.length;
        for (let piece = firstPiece + row; piece < firstPiece + rows * tiles; piece += rows)
          out.copy(pieces.bytes, bounds[piece]!, bounds[piece + 1]!);
        ends[count++] = out.length - LINE_FEED.length;
      }
    }
    return slabBatch({ bytes: out.written(), starts, ends, terminator: LINE_FEED }, undefined, METADATA);
  }
}
