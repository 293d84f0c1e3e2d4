/** Connects, keeps the session, and shows the screen of the present route. */
import type { JSX } from 'preact'
import { useEffect, useErrorBoundary, useMemo, useState } from 'preact/hooks'
import { AutoLock } from '../account/auto-lock.tsx'
import { REMEMBERED, TOUR_KEY } from '../account/samples.tsx'
import { SignIn } from '../account/sign-in.tsx'
import { putChartLinkBack } from '../clinician/arrived-link.ts'
import { text } from '../text/common.ts'
import { Loaded, useLoad } from '../ui/load.tsx'
import { Page } from '../ui/page.tsx'
import { Problem } from '../ui/states.tsx'
import { Frame } from './frame.tsx'
import { isEnglish } from './language.tsx'
import { connect, type Network } from './network.ts'
import { currentPath, navigate, usePath, type Route } from './router.ts'
import { isPersonal, mayOpen, menuOf, useRoutes } from './screens.ts'
import { openSession, PortalContext, SettingsContext, usePortal } from './session.ts'
import type { Portal, Session } from './session.ts'
import { SwitchSlot } from './switch-slot.tsx'

type Loadable = Pick<Route, 'load'>

const DEPARTED: Loadable = { load: () => import('../departure/departed.tsx') }
const TOUR: Loadable = { load: () => import('../tour/tour.tsx') }

/** The welcome screen has no route: it stands in for any screen until the person has signed in. */
const SIGN_IN_GUIDE = 'docs/patients/join.md'

export function App(): JSX.Element {
  const network = useLoad(connect, [])
  const { value } = network
  if (value !== undefined) {
    return (
      <SettingsContext.Provider value={value.settings}>
        {'client' in value ? <Connected network={value} /> : <Screen route={DEPARTED} />}
      </SettingsContext.Provider>
    )
  }
  return (
    <main class="main">
      <Page title={text.product}>
        <Loaded load={network}>{() => null}</Loaded>
      </Page>
    </main>
  )
}

/** It is loaded when a member of staff signs in. */
let staffWork: typeof import('../resume/sign-out.tsx') | undefined

function lock(): void {
  sessionStorage.removeItem(REMEMBERED)
  history.replaceState(null, '', location.pathname)
  putChartLinkBack()
  // A new page is the only sure way to drop keys and records from memory.
  location.reload()
}

async function signOut(): Promise<void> {
  try {
    await staffWork?.forgetWork()
  } finally {
    sessionStorage.clear()
    lock()
  }
}

function Connected({ network }: { readonly network: Network }): JSX.Element {
  const [session, setSession] = useState<Session>()
  const portal = useMemo<Portal>(
    () => ({
      network,
      session,
      async signIn(opened) {
        const next = await openSession(network, opened)
        if (next.staff) {
          staffWork = await import('../resume/sign-out.tsx')
          await staffWork.resumeWork(next.staff)
        }
        setSession(next)
      },
      lock,
      signOut,
      SignOut: staffWork?.SignOut,
    }),
    [network, session],
  )
  const path = usePath()
  const [acting, setActing] = useState<Session>()
  const chosen = useMemo(() => (acting ? { ...portal, session: acting } : portal), [portal, acting])
  const candidates = useRoutes().filter((each) => each.path === path)
  const isOwnScreen = candidates.some(isPersonal)
  const shown = isOwnScreen ? portal : chosen
  const route = candidates.find((each) => mayOpen(each, shown.session))
  const guide = route?.guide ?? SIGN_IN_GUIDE
  const isTouring = Boolean(network.settings.hasSamples && sessionStorage.getItem(TOUR_KEY))
  const switcher = session && (
    <SwitchSlot own={session} acting={acting} isOwnScreen={isOwnScreen} onSwitch={setActing} />
  )
  return (
    <PortalContext.Provider value={chosen}>
      <Frame
        path={path}
        guide={typeof guide === 'string' ? guide : guide(session)}
        switcher={switcher}
      >
        {isTouring && <Screen route={TOUR} />}
        <PortalContext.Provider value={shown}>
          {/* The key drops all that a screen holds of one person before it shows another. */}
          <Current key={`${path} ${shown.session?.ward?.key}`} {...{ path, route, isTouring }} />
        </PortalContext.Provider>
      </Frame>
      {session && <AutoLock onLock={lock} onRemoved={signOut} />}
    </PortalContext.Provider>
  )
}

const ENGLISH_ONLY: Loadable = { load: () => import('./language-card.tsx') }

/** The patient desk is translated, because staff print there in the patient's language. */
const isForStaff = ({ path, isFor }: Route, session: Session | undefined): boolean =>
  path === '/network' || (path !== '/desk' && isFor?.({ ...session!, staff: undefined }) === false)

function Current({
  path,
  route,
  isTouring,
}: {
  readonly path: string
  readonly route: Route | undefined
  readonly isTouring: boolean
}): JSX.Element {
  const { session } = usePortal()
  const routes = useRoutes()
  // The tour leads through staff screens in every language, and says that they are partly English.
  if (route !== undefined)
    return (
      <Screen
        route={
          isEnglish() || isTouring || route.isTranslated || !isForStaff(route, session)
            ? route
            : ENGLISH_ONLY
        }
      />
    )
  if (session === undefined) return <SignIn />
  return <Redirect from={path} to={menuOf(routes, session)[0]?.path ?? '/more'} />
}

function Screen({ route }: { readonly route: Loadable }): JSX.Element {
  const module = useLoad(route.load, [route])
  const [error, reset] = useErrorBoundary()
  if (error === undefined && module.value !== undefined) return <module.value.default />
  if (error === undefined && module.error === undefined)
    return <Loaded load={module}>{() => null}</Loaded>
  return (
    <Page title={text.product}>
      <Problem error={error ?? module.error} onRetry={error ? reset : () => location.reload()} />
    </Page>
  )
}

function Redirect({ from, to }: { readonly from: string; readonly to: string }): JSX.Element {
  useEffect(() => {
    // An effect runs after the next paint. A link that was followed by then takes precedence.
    if (currentPath() === from) navigate(to, { replace: true })
  }, [from, to])
  return <></>
}
