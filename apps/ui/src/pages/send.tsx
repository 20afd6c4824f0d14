import { call, type Result } from "../api.ts";
import { ErrorNotice } from "../components/feedback.tsx";
import { MessageView } from "../components/message.tsx";
import { useAction } from "../hooks.ts";

export function Send({ name }: { name: string }) {
  const { run, data, error, pending } = useAction<Result<"routeSend">>();
  const send = async (form: FormData): Promise<Result<"routeSend">> =>
    await call("routeSend", {
      name,
      payload: form.get("payload") as string,
      encoding: form.has("base64") ? "base64" : "utf8",
      metadata: parseMetadata(form.get("metadata") as string),
    });
  return (
    <form
      className="card stack"
      onSubmit={(event) => {
        event.preventDefault();
        const form = new FormData(event.currentTarget);
        run(() => send(form));
      }}
    >
      <p className="muted">The message passes through every middleware and is written to the real output.</p>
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
        <button type="submit" className="primary" aria-disabled={pending}>
          {pending ? "Sending…" : "Send"}
        </button>
      </div>
      <ErrorNotice error={error} />
      {data && (
        <p role="status" className={`notice ${data.acknowledged ? "good" : "bad"}`}>
          {data.acknowledged
            ? `The route processed message ${data.id}.`
            : `The message was not delivered: ${data.error}`}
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
