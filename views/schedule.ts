export function timesText({
  everyMs,
  cron = [],
}: {
  readonly everyMs?: number
  readonly cron?: readonly string[]
}): string {
  const every = everyMs === undefined ? [] : [`every ${minutesText(everyMs / 60_000)}`]
  return [...every, ...cron.map((fields) => `at "${fields}"${fields.includes('TZ=') ? '' : ' UTC'}`)].join(
    ' and ',
  )
}

function minutesText(minutes: number): string {
  return minutes % 60 === 0 ? `${minutes / 60}h` : `${Math.round(minutes * 100) / 100}m`
}
