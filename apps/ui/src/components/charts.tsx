import { useEffect, useRef } from "react";
import uPlot from "uplot";
import { formatBytes, formatCompact, formatDuration, formatTime, plural } from "../format.ts";
import type { Series, Values } from "../status.ts";
import { useTheme } from "../theme.ts";

const HEIGHT = 150;
const MIN_SPAN_SECONDS = 60;

const formatAge = (seconds: number): string => formatDuration(seconds * 1000);
/** Steps at which durations have short labels. */
const AGE_STEPS = [
  0.5, 1, 2, 5, 10, 15, 60, 120, 300, 900, 3600, 7200, 21_600, 86_400, 604_800, 8_640_000, 864_000_000,
];

/** Whole numbers of bytes: 1, 2, 5, 10, 20 and so on. */
const BYTE_STEPS = Array.from({ length: 15 }, (_, power) => [1, 2, 5].map((digit) => digit * 10 ** power)).flat();

const DAY_SECONDS = 86_400;
/** In seconds. A tab that was suspended can have samples that are days apart. */
const TIME_STEPS = [
  10,
  20,
  30,
  60,
  120,
  300,
  600,
  1800,
  3600,
  7200,
  21_600,
  43_200,
  ...[1, 2, 7, 15].map((days) => days * DAY_SECONDS),
];
/** The least distance between two time labels in pixels: the longest one, `23:59:30`, and a gap. */
const TIME_LABEL_SPACE = 60;

function formatTick(seconds: number, step: number): string {
  if (step >= DAY_SECONDS) return new Date(seconds * 1000).toLocaleDateString("en", { month: "short", day: "numeric" });
  return formatTime(seconds * 1000).slice(0, step < 60 ? 8 : 5);
}

export function Charts({ series: { times, throughput, errors, lag, lagBytes, age, failing } }: { series: Series }) {
  const common = { times, failing };
  const isInBytes = lag.every((value) => value === null) && lagBytes.some((value) => value !== null);
  return (
    <>
      <div className="charts">
        <Chart {...common} title="Throughput" unit="messages/s" color="--accent" values={throughput} />
        <Chart
          {...common}
          title="Errors"
          unit="messages/s"
          color="--bad"
          values={errors}
          ifZero={failing.at(-1) ? `${plural(failing.at(-1)!, "route")} failing` : undefined}
        />
        {isInBytes ? (
          <Chart {...common} title="Lag" format={formatBytes} color="--warning" values={lagBytes} />
        ) : (
          <Chart {...common} title="Lag" unit="messages" color="--warning" values={lag} />
        )}
        <Chart {...common} title="Oldest undelivered" format={formatAge} color="--warning" values={age} />
      </div>
      {failing.some(Boolean) && <p className="muted legend">A route was failing in the shaded periods.</p>}
    </>
  );
}

interface ChartProps extends Pick<Series, "times" | "failing"> {
  readonly title: string;
  readonly unit?: string;
  readonly format?: (value: number) => string;
  /** Shown instead of a 0 that would be misleading. */
  readonly ifZero?: string | undefined;
  /** The name of a CSS variable. */
  readonly color: string;
  readonly values: Values;
}

function Chart({ title, unit, format = formatCompact, ifZero, color, times, failing, values }: ChartProps) {
  const container = useRef<HTMLDivElement>(null);
  const plot = useRef<uPlot>(null);
  const theme = useTheme();
  // A canvas does not follow CSS, so a new theme needs a new plot.
  useEffect(() => {
    const element = container.current!;
    const created = new uPlot(plotOptions(element, color, format), [[], [], []], element);
    const observer = new ResizeObserver(() => created.setSize({ width: element.clientWidth, height: HEIGHT }));
    observer.observe(element);
    plot.current = created;
    return () => {
      observer.disconnect();
      created.destroy();
    };
  }, [color, format, theme]);
  useEffect(() => plot.current?.setData([times, failing.map((count) => (count > 0 ? 1 : null)), values]));
  const latest = values.at(-1) ?? null;
  const zeroRemark = latest === 0 ? ifZero : undefined;
  const remark = latest === null ? "not reported" : zeroRemark;
  return (
    <section className="card chart" aria-label={title}>
      <header>
        <h2>{title}</h2>
        <span className="muted">
          {remark ?? (
            <>
              <strong>{format(latest!)}</strong> {unit}
            </>
          )}
        </span>
      </header>
      <div ref={container} role="img" aria-label={`${title} over time`} />
    </section>
  );
}

function plotOptions(element: HTMLElement, color: string, format: (value: number) => string): uPlot.Options {
  const css = (name: string): string => getComputedStyle(element).getPropertyValue(name);
  const axis = { stroke: css("--muted"), font: "11px system-ui, sans-serif", ticks: { show: false } };
  return {
    width: element.clientWidth,
    height: HEIGHT,
    legend: { show: false },
    cursor: { show: false },
    scales: {
      x: { range: (_, first, last) => [Math.min(first, last - MIN_SPAN_SECONDS), last] },
      y: { range: (_, __, max) => [0, Math.max(1, max * 1.2)] },
      failing: { range: [0, 1] },
    },
    axes: [
      {
        ...axis,
        size: 24,
        space: TIME_LABEL_SPACE,
        incrs: TIME_STEPS,
        grid: { show: false },
        values: (_, ticks, __, ___, step) => ticks.map((tick) => formatTick(tick, step)),
      },
      {
        ...axis,
        size: format === formatCompact ? 40 : 52,
        ...(format === formatBytes && { incrs: BYTE_STEPS }),
        ...(format === formatAge && { incrs: AGE_STEPS }),
        grid: { stroke: css("--border"), width: 1 },
        values: (_, ticks) => ticks.map((tick) => format(tick)),
      },
    ],
    series: [
      {},
      { scale: "failing", fill: `${css("--bad")}1c`, width: 0, points: { show: false } },
      { stroke: css(color), fill: `${css(color)}22`, width: 2, points: { show: false } },
    ],
  };
}

export function Sparkline({ values }: { values: Values }) {
  const recent = values.filter((value) => value !== null).slice(-60);
  const max = Math.max(1, ...recent) * 1.2;
  const points = recent.map(
    (value, index) => `${(index * 90) / Math.max(1, recent.length - 1)},${23 - (value / max) * 22}`,
  );
  return (
    <svg className="sparkline" width="90" height="24" aria-hidden="true">
      <polyline points={points.join(" ")} />
    </svg>
  );
}
