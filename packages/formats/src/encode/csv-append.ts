/** What a sink must know about a CSV file before it appends to it. */
import { CsvToJson, isRecordError, readCsvRecords, uniqueNames } from "@mqb/kernel";
import { type CsvSettings, kernelDialect } from "../csv-dialect.ts";
import { markLength } from "../text.ts";

const ROWS_PER_TAKE = 4096;

/**
 * The column names in the first record of `head`, or undefined if it has no record.
 * @param isWhole Whether `head` is the whole file. Otherwise a record without a line break may continue.
 */
export function parseHeader(
  csv: CsvSettings,
  delimiter: Uint8Array,
  head: Buffer,
  isWhole: boolean,
): readonly string[] | undefined {
  // mq-bridge does not add a missing final line break, so the header may end at the end of the data.
  const [header] = readCsvRecords(head.subarray(markLength(head, true)), kernelDialect(csv, delimiter), isWhole);
  // A source in the short form, which has a null marker too, trims names. mqb quotes a name whose spaces count.
  const trims = csv.nullMarker !== undefined;
  return (
    header && uniqueNames(header.cells.map(({ value, written }) => (trims && value === written ? value.trim() : value)))
  );
}

/** Reads a whole file, because only its start tells whether a quote opens or closes a field. */
export async function endsWithinQuotes(
  csv: CsvSettings,
  delimiter: Uint8Array,
  chunks: AsyncIterable<Buffer>,
): Promise<boolean> {
  const { maxFieldBytes } = csv;
  const limits = { maxFieldBytes, maxRecordBytes: maxFieldBytes };
  // Only the quotes matter, so accept any bytes and any number of cells.
  const reader = new CsvToJson({ ...kernelDialect(csv, delimiter), ...limits, columns: [""], acceptsAnyBytes: true });
  const discardRows = (): void => {
    while (reader.take(ROWS_PER_TAKE));
  };

  try {
    for await (const chunk of chunks) {
      reader.feed(chunk, reader.offset + reader.pending === 0 ? markLength(chunk, true) : 0);
      discardRows();
    }
    reader.end();
    discardRows();
    return false;
  } catch (error) {
    // Ignore the file's other defects, because appending does not make them worse.
    return isRecordError(error) && error.kind === "unterminated_quote";
  }
}
