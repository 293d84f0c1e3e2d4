/** A chart for each measure. Each device and source has a line of its own. */
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import type { Client } from 'stele'
import { dailyValues, downsample, errorCode, MEASURES, readDeviceSeries } from 'stele/portal'
import type { Device, DeviceSeries, Measure } from 'stele/portal'
import { useSession } from '../../../portal/app/session.ts'
import { measures, text } from '../../../portal/text/add-ons/devices.ts'
import { Select } from '../../../portal/ui/form.tsx'
import { formatDate, formatMoment } from '../../../portal/ui/format.ts'
import { LineChart, type Series } from '../../../portal/ui/line-chart.tsx'
import { Loaded, useLoad } from '../../../portal/ui/load.tsx'
import { Card, Note } from '../../../portal/ui/page.tsx'
import { UserError } from '../../../portal/ui/states.tsx'

const words = text.charts
const POINTS_MAX = 300
const LINES_MAX = 3

interface Plot {
  readonly measure: Measure
  readonly lines: readonly Series[]
  readonly suspect: number
}

function plotsOf(all: readonly DeviceSeries[], devices: readonly Device[]): Plot[] {
  const nameOf = ({ key, source }: DeviceSeries): string =>
    source || (devices.find((device) => device.key === key)?.label ?? words.otherDevice)
  return (Object.keys(measures) as Measure[]).flatMap((measure) => {
    const own = all.filter((series) => series.measure === measure)
    const shown = own.filter(({ points }) => points.length > 0)
    const names = shown.map(nameOf)
    const lines = shown.map((series, at) => ({
      name: names.indexOf(names[at]!) === at ? names[at]! : words.numbered(names[at]!, at + 1),
      points: MEASURES[measure].isCumulative
        ? dailyValues(series)
        : downsample(series.points, POINTS_MAX),
    }))
    const suspect = own.reduce((sum, series) => sum + series.suspect, 0)
    return own.length === 0 ? [] : { measure, lines, suspect }
  })
}

export function Charts(props: {
  readonly client: Client
  readonly devices: readonly Device[]
  /** A new value reads the chart again. */
  readonly round: number
}): JSX.Element {
  const { client, devices, round } = props
  const details = { ...useSession().details, reason: words.reason }
  const [days, setDays] = useState(30)
  const plots = useLoad(
    async (signal) => {
      const input = { subject: client.signer().id, purpose: 'TREAT', details, days } as const
      const series = await readDeviceSeries(client, input, { signal }).catch((error: unknown) => {
        throw errorCode(error) === 'CLIENT_CHART_TOO_LARGE' ? new UserError(words.tooMany) : error
      })
      return plotsOf(series, devices)
    },
    [days, round],
  )
  return (
    <>
      <Card title={words.title}>
        <Select label={words.period} options={words.periods} value={days} onChange={setDays} />
        <Loaded load={plots}>{(all) => all.length === 0 && <p>{words.none}</p>}</Loaded>
      </Card>
      {plots.value?.map((plot) => (
        <MeasureCard key={plot.measure} {...plot} />
      ))}
    </>
  )
}

function MeasureCard({ measure, lines, suspect }: Plot): JSX.Element {
  const [name, unit] = measures[measure]
  const { isCumulative } = MEASURES[measure]
  const starts = lines.map((_, at) => at).filter((at) => at % LINES_MAX === 0)
  return (
    <Card title={name} lead={(isCumulative ? words.daily : words.single)(unit)}>
      {starts.map((at) => (
        <div key={at} class="stack tight">
          <LineChart
            label={name}
            series={lines.slice(at, at + LINES_MAX)}
            unit={unit}
            fromZero={isCumulative}
            formatWhen={isCumulative ? formatDate : formatMoment}
          />
          {at > 0 && at === lines.length - 1 && <p class="muted">{lines[at]!.name}</p>}
        </div>
      ))}
      {isCumulative && lines.length > 1 && <p class="muted">{words.apart}</p>}
      {suspect > 0 && <Note tone="warning">{words.suspect(suspect)}</Note>}
    </Card>
  )
}
