import { useCallback, useEffect, useRef, useState } from "react";
import { call, type Result } from "../api.ts";
import { ErrorNotice } from "../components/feedback.tsx";
import { plural } from "../format.ts";
import { useAction, useQuery } from "../hooks.ts";

const DEBOUNCE_MS = 400;
const TONES = { error: "bad", warning: "warning", note: "neutral" };

const loadConfiguration = (signal: AbortSignal) => call("configExport", {}, signal);

export function ConfigurationPage() {
  const configuration = useQuery(loadConfiguration);
  const reload = useAction<Result<"configReload">>();
  const [draft, setDraft] = useState<string>();
  const text = draft ?? configuration.data?.document ?? (configuration.error && "");
  return (
    <>
      <div className="toolbar">
        <h1>Configuration</h1>
        <span className="muted">{configuration.data?.source}</span>
        <button
          type="button"
          className="end"
          aria-disabled={reload.pending}
          onClick={() => reload.run(() => call("configReload", {}).finally(configuration.refresh))}
        >
          Reload from file
        </button>
      </div>
      <p className="muted">
        Try changes here, copy them to the file and reload. The console does not save this draft. Variables are expanded
        and secrets are shown as ***.
      </p>
      <ErrorNotice error={reload.error ?? configuration.error} />
      {reload.data && <Changes changes={reload.data} />}
      {text !== undefined && <Editor text={text} onChange={setDraft} />}
    </>
  );
}

function Changes({ changes: { added, changed, removed, failed } }: { changes: Result<"configReload"> }) {
  const parts = Object.entries({ added, restarted: changed, removed })
    .filter(([, names]) => names.length > 0)
    .map(([verb, names]) => `${verb} ${names.join(", ")}`);
  return (
    <p role="status" className={`notice ${failed.length > 0 ? "bad" : "good"}`}>
      Reloaded: {parts.join("; ") || "no route changed"}.
      {failed.map(({ name, error }) => (
        <span key={name} className="hint">
          {name} could not start: {error}
        </span>
      ))}
    </p>
  );
}

function Editor({ text, onChange }: { text: string; onChange: (text: string) => void }) {
  const input = useRef<HTMLTextAreaElement>(null);
  const [document, setDocument] = useState(text);
  useEffect(() => {
    const timer = setTimeout(() => setDocument(text), DEBOUNCE_MS);
    return () => clearTimeout(timer);
  }, [text]);
  const { data, error, pending } = useQuery(useCallback((signal) => call("check", { document }, signal), [document]));
  const lines = text.split("\n");
  const invalidLines = new Set(data?.problems.filter(({ level }) => level === "error").map(({ line }) => line));
  const goTo = (line: number, column: number): void => {
    const offset = lines.slice(0, line - 1).reduce((total, { length }) => total + length + 1, column - 1);
    input.current?.setSelectionRange(offset, offset);
    input.current?.focus();
  };
  const summary = data?.ok ? `Valid: ${plural(data.routes.length, "route")}` : plural(data?.errors ?? 1, "error");
  return (
    <div className="columns wide">
      <div className="card editor">
        <div aria-hidden="true">
          {Array.from(lines, (_, index) => index + 1).map((line) => (
            <div key={line} className={invalidLines.has(line) ? "invalid" : undefined}>
              {line}
            </div>
          ))}
        </div>
        <textarea
          ref={input}
          aria-label="Configuration in YAML"
          value={text}
          rows={Math.max(20, lines.length + 1)}
          wrap="off"
          spellCheck={false}
          onChange={({ target }) => onChange(target.value)}
        />
      </div>
      <section className="card stack sticky">
        <h2 aria-live="polite">{pending || document !== text ? "Validating…" : summary}</h2>
        <ErrorNotice error={error} />
        {data?.problems.map(({ level, line, column, message, hint, text: key }) => (
          <div key={key} className={`notice ${TONES[level]}`}>
            {line > 0 && (
              <button type="button" className="link" onClick={() => goTo(line, column)}>
                Line {line}
              </button>
            )}{" "}
            {level}: {message}
            {hint && <span className="hint">Hint: {hint}</span>}
          </div>
        ))}
      </section>
    </div>
  );
}
