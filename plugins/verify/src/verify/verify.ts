import { isMirrored, requestCopy } from "@mqb/cdc";
import type { TableReport, VerifyOptions } from "@mqb/host";
import type { TableInfo } from "@mqb/sql/unstable";
import { type CompareOptions, compareTable, type OpenTable } from "./compare-table.ts";
import { type Side, withSides } from "./databases.ts";
import type { ReaderTable } from "./reader-side.ts";
import { pairTables, type TablePair } from "./table-pairs.ts";

/**
 * Compares one table, or the tables that match a pattern, with their copies in another database. Without `repair`, it
 * writes to neither.
 */
export function verifyTables(options: VerifyOptions): Promise<TableReport[]> {
  return withSides(options, async (source, target) => {
    const reports: TableReport[] = [];
    for (const pair of await pairTables(source, target, options)) {
      const report = await verifyPair(source, target, pair, options);
      if (report.equal || !options.repair) reports.push(report);
      else {
        const reason = "mqb verify --repair found differences";
        const isRequested =
          !pair.skipReason && "database" in target && (await requestCopy(target.database, pair.target, reason));
        reports.push({ ...report, repair: isRequested ? "requested" : "no_mirror" });
      }
    }
    return reports;
  });
}

async function verifyPair(source: Side, target: Side, pair: TablePair, options: CompareOptions): Promise<TableReport> {
  const { sourceInfo, targetInfo, skipReason } = pair;
  // A copy of one table includes the rows of the tables that inherit from it. A mirror copies each of them on its own.
  const isOwnRowsOnly = !source.table || ("database" in target && (await isMirrored(target.database, pair.target)));
  const comparison = await compareTable(
    await openTable(source, sourceInfo, isOwnRowsOnly),
    targetInfo && (await openTable(target, targetInfo, isOwnRowsOnly)),
    targetInfo ? options : { ...options, maxExamples: 0 },
  );
  const { missing, extra, changed, missingColumns } = comparison;
  return {
    source: pair.source.written,
    target: pair.target.written,
    targetExists: targetInfo !== undefined,
    equal: targetInfo !== undefined && missing + extra + changed + missingColumns.length === 0,
    skipReason,
    ...comparison,
  };
}

async function openTable(side: Side, info: TableInfo, isOwnRowsOnly: boolean): Promise<OpenTable> {
  if ("reader" in side) {
    const scan: OpenTable["scan"] = (onRow, signal) =>
      (info as ReaderTable).scan(async (rows) => {
        for (let index = 0; index < rows.length; index++) onRow(rows.payload(index));
      }, signal);
    return { info, scan };
  }
  const { database, conversions, catalog } = side;
  const ownRows = isOwnRowsOnly ? info.ownRows : undefined;
  const scan: OpenTable["scan"] = async (onRow, signal, where) => {
    const rows = ownRows ? { from: `SELECT * FROM ${ownRows} WHERE ${where ?? "1 = 1"}` } : { from: info, where };
    const prepared = await database.prepareScan({ ...rows, rfc3339: false });
    await prepared.run(async ({ bytes, starts, ends, jsonNulls }) => {
      for (const [index, start] of starts.entries()) onRow(bytes.subarray(start, ends[index]), jsonNulls?.get(index));
    }, signal);
  };
  const { checksums } = catalog;
  return { info, scan, conversions, summed: checksums && { database, checksums, from: ownRows ?? info.sql } };
}
