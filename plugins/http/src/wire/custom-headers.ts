import type { HttpConfig } from "../config.ts";
import { encodeValue } from "./headers.ts";

/** A lowercase header name and its encoded value. */
export type HeaderPair = readonly [name: string, value: string];

/** Encodes the configured headers, which `check` has validated. */
export function customHeaders({ custom_headers: headers }: HttpConfig): HeaderPair[] {
  return Object.entries(headers ?? {}).map(([name, value]) => [name.toLowerCase(), encodeValue(value) ?? ""]);
}
