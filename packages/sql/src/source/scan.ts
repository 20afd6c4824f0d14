import { slabBatch } from "@mqb/core/unstable";
import type { Logger, Metadata } from "@mqb/sdk";
import { JSON_NULLS, type ScanPage, type ScanReader } from "@mqb/sdk/tables";
import type { SqlDatabase } from "../contract/database.ts";
import type { CopyPage, PipedScan, PreparedScan, RowPage } from "../contract/scan.ts";
import { CopyBatch, linesOf } from "../copy-pipe.ts";
import { toDescription } from "../connection/database.ts";
import { Warnings } from "../sink/warnings.ts";
import { reportAmbiguous } from "./page-reader.ts";

/**
 * Takes ownership of `database`.
 * @param common The metadata of every row.
 */
export function scanReader(
  database: SqlDatabase,
  scan: PreparedScan,
  target: string,
  log: Logger,
  common?: Metadata,
): ScanReader {
  const warnings = new Warnings(log, target);
  return {
    target,
    describe: async () => toDescription(scan.table, database.dialect),
    run: (onPage, signal) => scan.run((page) => onPage(toScanPage(page, warnings, common)), signal),
    details: () => warnings.counts,
    close: () => database.close(),
  };
}

/** Like `scanReader`, for a sink that offers the COPY pipe. */
export function pipedScanReader(database: SqlDatabase, scan: PreparedScan, target: string, log: Logger): ScanReader {
  const { piped } = scan;
  const reader = scanReader(database, scan, target, log);
  if (!piped) return reader;
  const warnings = new Warnings(log, target);
  return {
    ...reader,
    run: (onPage, signal) => piped.run((page) => onPage(toPipedPage(page, piped, warnings)), signal),
  };
}

function toPipedPage(page: CopyPage, scan: PipedScan, warnings: Warnings): ScanPage {
  return {
    length: page.starts.length,
    slice(start, end) {
      const lines = linesOf(page, start, end);
      const convert = () => toScanPage(scan.convert(lines.bytes), warnings, undefined).slice(0, end - start);
      return new CopyBatch(lines, end - start, new Map(), convert);
    },
  };
}

function toScanPage(
  { jsonNulls, ambiguous, ...slab }: RowPage,
  warnings: Warnings,
  common: Metadata | undefined,
): ScanPage {
  return {
    length: slab.starts.length,
    slice(start, end) {
      const metadata = (index: number): Metadata | undefined => {
        const names = jsonNulls?.get(start + index);
        return names ? new Map([...(common ?? []), [JSON_NULLS, JSON.stringify(names)]]) : common;
      };
      const part = { ...slab, starts: slab.starts.subarray(start, end), ends: slab.ends.subarray(start, end) };
      const batch = slabBatch(part, (jsonNulls ?? common) && { metadata });
      if (ambiguous) reportAmbiguous(warnings, ambiguous, batch, start);
      return batch;
    },
  };
}
