import type { AnyBulkWriteOperation, Collection, MongoBulkWriteError } from "mongodb";

export type Operation = AnyBulkWriteOperation;

/**
 * Attempts every operation, and returns the errors by position.
 * @throws If the result of some operations is unknown, or the write concern was not satisfied.
 */
export async function writeUnordered(collection: Collection, operations: Operation[]): Promise<Map<number, Error>> {
  try {
    await collection.bulkWrite(operations, { ordered: false });
    return new Map();
  } catch (error) {
    const failures = failuresOf(error);
    const { insertedCount, upsertedCount, matchedCount } = (error as MongoBulkWriteError).result;
    if (insertedCount + upsertedCount + matchedCount + failures.size !== operations.length) throw error;
    return failures;
  }
}

/**
 * Stops at the first operation that fails, and returns its position and error.
 * @throws Like `writeUnordered`.
 */
export async function writeOrdered(
  collection: Collection,
  operations: Operation[],
): Promise<[number, Error] | undefined> {
  try {
    await collection.bulkWrite(operations, { ordered: true });
    return undefined;
  } catch (error) {
    return [...failuresOf(error)][0];
  }
}

function failuresOf(error: unknown): Map<number, Error> {
  const { result, writeErrors = [] } = error as Partial<MongoBulkWriteError>;
  const concern = result?.getWriteConcernError();
  if (concern) throw new Error(`the write concern was not satisfied: ${concern.errmsg}`);
  const failures = [writeErrors].flat();
  if (!result || failures.length === 0) throw error;
  return new Map(failures.map(({ index, code, errmsg }) => [index, Object.assign(new Error(errmsg), { code })]));
}
