import t from 'tap'
import { PrometheusRegister } from '../../rpc/metrics-register.ts'

t.test('what two parts count under one name is in each reading, once', async (t) => {
  const register = new PrometheusRegister({ processMetrics: false })
  const parts = [1, 2].map(() => register.counter('frames_total', 'frames', ['channel']))
  for (const part of parts) for (const value of [1, 2, 3]) part.inc({ channel: 'append' }, value)
  parts[0]!.inc({ channel: 'control' })
  for (const reading of ['first', 'second']) t.match(await register.text(), 'frames_total{channel="append"} 12\nframes_total{channel="control"} 1\n', reading)
  t.throws(() => parts[0]!.inc({ channel: 'append' }, -1))
  t.throws(() => parts[0]!.inc({ unknown: 'label' }))
})
