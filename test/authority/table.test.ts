// The table of authority has a row for every call, method and route, and for nothing else.
import t from 'tap'
import { builtInRegistry } from '../../contracts/index.ts'
import { AUTHORITY } from '../../primitives/authority/authority.ts'
import { OPEN_ROUTES } from '../../primitives/authority/open-routes.ts'
import { methodList } from '../../rpc/methods/index.ts'
import { httpEntries } from '../compat/surface-http.ts'
import { ROOT } from '../helpers/runner/jobs.ts'

t.setTimeout(120_000)
const namesIn = (section) => Object.keys(AUTHORITY[section])
const isRoute = (name) => name.includes(' /')

function compare(t, real, rows) {
  t.same(
    [...new Set(real).difference(new Set(rows))],
    [],
    'add a row to one of primitives/authority/*-rows.ts',
  )
  t.same([...new Set(rows).difference(new Set(real))], [], 'no row is left over')
}

t.test('contract calls', async (t) => {
  const calls = builtInRegistry()
    .contracts()
    .flatMap(({ name, calls }) => Object.keys(calls).map((call) => `${name}.${call}`))
  compare(
    t,
    calls,
    namesIn('contracts').map((name) => name.split(' ')[0]),
  )
})

t.test('RPC methods', async (t) => {
  const rows = namesIn('rpc').filter((name) => !isRoute(name))
  compare(
    t,
    methodList.map(({ name }) => name),
    rows.map((name) => name.split(' ')[0]),
  )
})

t.test('the routes that the listeners register', { timeout: 120_000 }, async (t) => {
  const registered = (await httpEntries(ROOT)).map(([name]) => name)
  const routes = [
    ...Object.entries(OPEN_ROUTES),
    ['node', namesIn('rpc').filter(isRoute)],
    [
      'portal',
      namesIn('portal').map((name) => (isRoute(name) ? name : `POST /api/${name.split(' ')[0]}`)),
    ],
    ['fhir', namesIn('fhir').filter(isRoute)],
  ].flatMap(([listener, list]) =>
    list.map((route) => `http > ${listener} > ${route.replaceAll(/:\w+/g, '{}')}`),
  )
  compare(
    t,
    registered.filter((name) => name.startsWith('http > ')),
    routes,
  )
})
