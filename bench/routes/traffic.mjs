// The events that the routes carry, and the checksums by which their output is compared with them.
import { events } from "../events.mjs";

/** Generating an event takes longer than a route needs for it, so only this many are generated, and reused with new ids. */
const DISTINCT_EVENTS = 100_000;
const REPEATS_EVERY = 10;
/** An id repeats within this many events, so that its versions meet within a batch and in adjacent ones. */
const RECENT_EVENTS = 3000;

const pools = {};

function poolEntry(size, index) {
  const pool = (pools[size] ??= { source: events(size), entries: [] });
  while (pool.entries.length <= index) {
    const { id: _, ...fields } = pool.source.next().value;
    pool.entries.push({ fields, json: JSON.stringify(fields).slice(1) });
  }
  return pool.entries[index];
}

/** Yields `count` events as `{ id, fields, json }`. Every tenth is a new version of a recent id. */
export function* traffic(size, count) {
  for (let index = 0; index < count; index++) {
    const repeats = index > RECENT_EVENTS && index % REPEATS_EVERY === 0;
    const id = repeats ? index - 1 - ((index * 7919) % (RECENT_EVENTS - 1)) : index;
    const { fields, json } = poolEntry(size, index % DISTINCT_EVENTS);
    yield { id, fields, json: `{"id":${id},${json}` };
  }
}

/** Splits an iterator into arrays. */
export function* inBatches(values, length = 1000) {
  let batch = [];
  for (const value of values) {
    if (batch.push(value) < length) continue;
    yield batch;
    batch = [];
  }
  if (batch.length > 0) yield batch;
}

/** Checksums of a sequence of records with ids below `limit`. Neither depends on the order of a record's fields. */
export class Digest {
  count = 0;
  /** Does not depend on the order of the records. */
  records = 0;
  #versions;

  constructor(limit) {
    this.#versions = new Int32Array(limit);
  }

  add(record) {
    const hash = hashOf(record);
    this.count += 1;
    this.records = (this.records + hash) | 0;
    this.#versions[record.id] = mix(this.#versions[record.id], hash);
  }

  /** Depends on the order of each id's versions, but not on that of different ids. */
  get order() {
    return this.#versions.reduce(mix, 0);
  }
}

function mix(hash, value) {
  const product = Math.imul(hash ^ value, 0x9e3779b1);
  return (product ^ (product >>> 15)) + 1;
}

function hashOf(value) {
  let hash = 0;
  if (typeof value === "object" && value !== null) {
    for (const name in value) hash = (hash + mix(hashOf(name), hashOf(value[name]))) | 0;
    return hash;
  }
  const text = `${value}`;
  for (let at = 0; at < text.length; at++) hash = (Math.imul(hash, 31) + text.charCodeAt(at)) | 0;
  return mix(hash, (typeof value).charCodeAt(0));
}
