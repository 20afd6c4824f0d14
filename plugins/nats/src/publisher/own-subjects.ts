import { ACCEPTED, failed, type Outcome, type Publisher, wrapPublisher } from "@mqb/sdk";
import { errors } from "../errors.ts";
import { covers, subjectFault } from "../names.ts";
import { subjectOf } from "../wire/headers.ts";

/** Guards an output with a wildcard subject: passes on only the messages whose own subject matches `pattern`. */
export function withOwnSubjects(inner: Publisher, pattern: string): Publisher {
  const isAllowed = (subject: string | undefined): boolean =>
    subject !== undefined &&
    subjectFault(subject, false) === undefined &&
    covers(pattern, subject) &&
    // A leading wildcard must not give a message access to the server's APIs.
    (!subject.startsWith("$") || pattern.startsWith("$"));
  return wrapPublisher(inner, {
    async send(batch, signal) {
      const allowed: number[] = [];
      const outcomes = Array.from({ length: batch.length }, (_, index): Outcome => {
        const subject = subjectOf(batch.metadata(index));
        // The pattern may be what is wrong, so the message is dead-lettered or nacked, but never dropped.
        if (!isAllowed(subject)) return failed(errors.SUBJECT_MISMATCH({ pattern, subject }, { exhausted: true }));
        allowed.push(index);
        return ACCEPTED;
      });
      if (allowed.length === batch.length) return await inner.send(batch, signal);
      const sent = await inner.send(batch.select(Uint32Array.from(allowed)), signal);
      for (const [i, outcome] of sent?.entries() ?? []) outcomes[allowed[i]!] = outcome;
      return outcomes;
    },
  });
}
