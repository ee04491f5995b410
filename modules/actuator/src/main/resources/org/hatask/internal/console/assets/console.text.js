// Formats numbers, durations, timestamps and JSON. A timestamp is shown in the browser's time zone, and names that zone.

const timeFormat = fields =>
  new Intl.DateTimeFormat('en-GB', { hour: '2-digit', minute: '2-digit', timeZoneName: 'short', ...fields });
const MINUTE = timeFormat({});
const TIME = timeFormat({ second: '2-digit' });
const DAY = timeFormat({ day: 'numeric', month: 'short' });
const DATE = timeFormat({ day: 'numeric', month: 'short', year: 'numeric' });
const NUMBER = new Intl.NumberFormat('en-GB');
const LIST = new Intl.ListFormat('en-GB');
const HALF_YEAR_MILLIS = 182 * 24 * 3_600_000;
const MAX_INDENT = 12;

/** The name of the browser's time zone, such as Asia/Tokyo. */
export const browserZone = TIME.resolvedOptions().timeZone;

export function number(value) {
  return NUMBER.format(value);
}

/** Formats milliseconds in the largest unit, followed by the next smaller unit from one minute on. No line breaks before a unit. */
export function duration(millis) {
  const value = Math.max(0, millis);
  if (value < 10) {
    return `${value.toFixed(1)}\u00a0ms`;
  } else if (value < 1000) {
    return `${Math.round(value)}\u00a0ms`;
  } else if (value < 60_000) {
    return `${(value / 1000).toFixed(value < 10_000 ? 1 : 0)}\u00a0s`;
  }
  const seconds = Math.floor(value / 1000);
  const minutes = Math.floor(seconds / 60);
  const hours = Math.floor(minutes / 60);
  const days = Math.floor(hours / 24);
  return days > 0
    ? pair(days, 'd', hours % 24, 'h')
    : hours > 0
      ? pair(hours, 'h', minutes % 60, 'min')
      : pair(minutes, 'min', seconds % 60, 's');
}

function pair(large, unit, small, smallUnit) {
  return small === 0 ? `${large}\u00a0${unit}` : `${large}\u00a0${unit} ${small}\u00a0${smallUnit}`;
}

/** Formats a timestamp, which is given in milliseconds or as ISO-8601 text. The date is omitted for today, and the year for nearby days. */
export function moment(time, now, hasSeconds = true) {
  const date = new Date(time);
  const withDate = Math.abs(date - new Date(now)) < HALF_YEAR_MILLIS ? DAY : DATE;
  const withoutDate = hasSeconds ? TIME : MINUTE;
  return (date.toDateString() === new Date(now).toDateString() ? withoutDate : withDate).format(date);
}

/** Formats a timestamp as the value of a datetime-local field. */
export function localMinute(time) {
  const date = new Date(time);
  return new Date(date - date.getTimezoneOffset() * 60_000).toISOString().slice(0, 16);
}

/** Formats the time between two timestamps. */
export function since(start, end) {
  return duration(new Date(end) - new Date(start));
}

/** Parses an ISO-8601 duration of hours, minutes and seconds into milliseconds. Returns null for null. */
export function isoMillis(text) {
  const parts = /^PT(?:(\d+)H)?(?:(\d+)M)?(?:([\d.]+)S)?$/.exec(text ?? '');
  return parts ? ((Number(parts[1] ?? 0) * 60 + Number(parts[2] ?? 0)) * 60 + Number(parts[3] ?? 0)) * 1000 : null;
}

/** Formats a timestamp with its year. */
export function fullMoment(time) {
  return DATE.format(new Date(time));
}

/** Formats an ISO-8601 period such as P1Y6M. */
export function calendarPeriod(text) {
  const units = { Y: 'year', M: 'month', D: 'day' };
  return [...text.matchAll(/(\d+)([YMD])/g)]
    .map(([, count, unit]) => plural(Number(count), units[unit], `${units[unit]}s`))
    .join(' ');
}

/** Indents one line of JSON. Does not parse the JSON, because the text may be cut off, and a number may be too large for JavaScript. */
export function indented(json) {
  let depth = 0;
  const newLine = change => `\n${'  '.repeat(Math.max(0, Math.min((depth += change), MAX_INDENT)))}`;
  return json.replace(/"(?:[^"\\]|\\.)*"?|\[]|\{}|[[\]{}]|, /g, token =>
    token === '[' || token === '{'
      ? token + newLine(1)
      : token === ']' || token === '}'
        ? newLine(-1) + token
        : token === ', '
          ? `,${newLine(0)}`
          : token,
  );
}

export function rate(perSecond) {
  return perSecond === 0
    ? '0/s'
    : perSecond >= 100
      ? `${Math.round(perSecond)}/s`
      : perSecond >= 10
        ? `${perSecond.toFixed(1)}/s`
        : `${perSecond.toFixed(2)}/s`;
}

export function megabytes(bytes) {
  return `${Math.round(bytes / 1024 / 1024)} MB`;
}

export function plural(count, one, many) {
  return `${number(count)} ${count === 1 ? one : many}`;
}

/** Formats "a, b and c". Items that are false or empty are omitted. */
export function list(items) {
  return LIST.format(items.filter(Boolean));
}

/** Formats the sum of counts, with a plus sign if the store may have stopped one of the counts at the cap. */
export function counted(counts, cap) {
  return number(sum(counts)) + (counts.some(count => count >= cap) ? '+' : '');
}

export function sum(values) {
  return values.reduce((total, value) => total + value, 0);
}
