import { DEAD_LETTERED, failed } from "../contract/disposition.ts";
import type { Publisher } from "../contract/endpoint.ts";
import type { DeadLetters } from "../contract/failures.ts";
import { coreErrors } from "../errors/errors.ts";
import { batchOf } from "../message/batch.ts";

export function routeDeadLetters(publisher: Publisher, route: string): DeadLetters {
  return {
    async write(_step, failures, signal) {
      const notWritten = (cause: unknown) => failed(coreErrors.DEAD_LETTER_FAILED({ route }, { cause }));
      try {
        const outcomes = await publisher.send(batchOf(failures.map(({ message }) => message)), signal);
        return failures.map((_, index) => {
          const outcome = outcomes?.[index];
          return outcome?.type === "failed" ? notWritten(outcome.error) : DEAD_LETTERED;
        });
      } catch (cause) {
        return failures.map(() => notWritten(cause));
      }
    },
  };
}
