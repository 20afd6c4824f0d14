import { describeError, errors, isMqbError, type MqbError } from "@mqb/sdk";

/** The permanent error of one message. */
export function rejected(reason: string, hint: string): MqbError {
  const target = "the debezium step";
  return errors.REJECTED({ target, reason }, { hint, subject: target });
}

/** Converting a message does no I/O, so any error is permanent. */
export function asRejection(error: unknown): MqbError {
  if (isMqbError(error)) return error;
  return rejected(
    describeError(error),
    "check that the record was written by Debezium with Kafka Connect's converters",
  );
}
