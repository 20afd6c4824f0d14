import { useMutation } from "@tanstack/react-query";
import { call, type Result } from "../api.ts";
import { ActionButton } from "../components/buttons.tsx";
import { ErrorNotice } from "../components/feedback.tsx";
import { MessageView } from "../components/message.tsx";
import { visible } from "../format.ts";
import { linkTo } from "../location.ts";

const OUTCOMES: Record<Result<"routeSend">["outcome"], readonly [tone: string, text: string]> = {
  delivered: ["good", "Delivered: the target accepted the message."],
  filtered: ["warning", "Filtered: a step removed the message, so it was not delivered."],
  deduplicated: ["warning", "Deduplicated: the message counts as a duplicate, so it was not written."],
  dead_lettered: ["bad", "Dead-lettered: the message was not delivered."],
  postponed: ["warning", "Postponed: the message is stored, and waits for another attempt or behind one of its key."],
  dropped: ["bad", "Dropped: the message was not delivered, and is not stored."],
  failed: ["bad", "Failed: the message was not delivered, and is not sent again."],
  unknown: ["neutral", "Acknowledged. A step replaced the message, so its outcome is unknown."],
};

export function Send({ name }: { name: string }) {
  const { mutate, data, error, isPending } = useMutation({
    mutationFn: (form: FormData) =>
      call("routeSend", {
        name,
        payload: form.get("payload") as string,
        encoding: form.has("base64") ? "base64" : "utf8",
        metadata: parseMetadata(form.get("metadata") as string),
      }),
  });
  return (
    <form
      className="card stack"
      onSubmit={(event) => {
        event.preventDefault();
        mutate(new FormData(event.currentTarget));
      }}
    >
      <p className="muted">The message passes through every step and is written to the real target.</p>
      <label>
        Payload
        <textarea name="payload" rows={8} spellCheck={false} placeholder='{"id": 1}' />
      </label>
      <label>
        <input type="checkbox" name="base64" /> Decode from base64
      </label>
      <label>
        Metadata, one name=value per line
        <textarea name="metadata" rows={3} spellCheck={false} placeholder="content-type=application/json" />
      </label>
      <div className="toolbar">
        <ActionButton type="submit" className="primary" isBlocked={isPending}>
          {isPending ? "Sending…" : "Send"}
        </ActionButton>
      </div>
      <ErrorNotice error={error} />
      {data && (
        <p role="status" className={`notice ${OUTCOMES[data.outcome][0]}`}>
          {OUTCOMES[data.outcome][1]}{" "}
          {data.outcome === "dead_lettered" && <a href={linkTo({ route: name, tab: "dead-letters" })}>See why.</a>}
          {data.error !== undefined && <span className="hint">{visible(data.error)}</span>}
          <span className="hint muted">Message id: {data.id}</span>
        </p>
      )}
      {data?.reply && <MessageView message={data.reply} />}
    </form>
  );
}

function parseMetadata(text: string): Record<string, string> {
  const lines = text.split(/\r?\n/).filter((line) => line.trim() !== "");
  return Object.fromEntries(
    lines.map((line) => {
      const separator = line.indexOf("=");
      if (separator < 1) throw new Error(`Invalid metadata “${line}”: expected name=value.`);
      return [line.slice(0, separator).trim(), line.slice(separator + 1)];
    }),
  );
}
