/** What surrounds every screen: banners, the header, the navigation and the link to its guide. */
import type { ComponentChildren, JSX } from 'preact'
import { useEffect } from 'preact/hooks'
import { text } from '../text/common.ts'
import { GuideLink, type Guide } from '../ui/guide-link.tsx'
import { Icon } from '../ui/icon.tsx'
import { useLoad, useOnline } from '../ui/load.tsx'
import { useNetworkDown, watchOutages } from '../ui/outage.ts'
import { LanguageButtons } from './language.tsx'
import { href } from './router.ts'
import { BAR_ITEMS, menuOf, useRoutes } from './screens.ts'
import { usePortal, type Session } from './session.ts'

interface Props {
  readonly path: string
  readonly guide: Guide
  /** Says whose chart is open. */
  readonly switcher: ComponentChildren
  readonly children: ComponentChildren
}

export function Frame({ path, guide, switcher, children }: Props): JSX.Element {
  const { network, session, lock, SignOut } = usePortal()
  const isOnline = useOnline()
  useEffect(() => watchOutages(network.client), [network])
  return (
    <div class={session ? 'frame with-menu' : 'frame'}>
      <header class="header">
        <button class="skip" onClick={() => document.querySelector<HTMLElement>('h1')?.focus()}>
          {text.skip}
        </button>
        {network.client.chain.genesis.kind === 'development' && (
          <p class="strip">{text.development}</p>
        )}
        <div class="bar">
          <a class="brand" href={href('/')}>
            <img src="icon.svg" alt="" width={28} height={28} />
            {text.product}
          </a>
          <span class="person">
            {session?.name ?? network.institution(network.settings.member).name}
          </span>
          {!session && <LanguageButtons look="quiet small" />}
          {session && (
            <button class="button quiet small" onClick={lock}>
              <Icon name="lock" />
              {text.lock}
            </button>
          )}
          {session && SignOut && <SignOut look="quiet small wide-only" />}
        </div>
        <div role="status">
          {!isOnline && <p class="strip offline">{text.offline}</p>}
          <OutageBanner />
        </div>
      </header>
      {session && <Menu session={session} path={path} />}
      <div class="main">
        <main>
          {switcher}
          {children}
        </main>
        <GuideLink guide={guide} />
      </div>
    </div>
  )
}

function OutageBanner(): JSX.Element {
  const { session } = usePortal()
  const isStaff = session?.staff !== undefined
  const { value: forStaff } = useLoad(
    async () => (isStaff ? import('../outage/banner.tsx') : undefined),
    [isStaff],
  )
  const general = useNetworkDown() && (
    <p class="strip offline">
      {text.networkDown} {!session && text.staffSignIn}
    </p>
  )
  return forStaff ? <forStaff.StaffBanner>{general}</forStaff.StaffBanner> : <>{general}</>
}

function Menu({
  session,
  path,
}: {
  readonly session: Session
  readonly path: string
}): JSX.Element {
  const items = menuOf(useRoutes(), session)
  const current = items
    .filter((each) => path === each.path || path.startsWith(`${each.path}/`))
    .sort((a, b) => b.path.length - a.path.length)[0]
  const isUnderMore = path === '/more' || (current && items.indexOf(current) >= BAR_ITEMS)
  return (
    <nav class="menu" aria-label={text.menu}>
      {items.map((item, at) => (
        <a
          key={item.path}
          class={at < BAR_ITEMS ? undefined : 'wide-only'}
          href={href(item.path)}
          aria-current={item === current ? 'page' : undefined}
        >
          <Icon name={item.icon} />
          {item.label}
        </a>
      ))}
      {items.length > BAR_ITEMS && (
        <a class="narrow-only" href={href('/more')} aria-current={isUnderMore ? 'page' : undefined}>
          <Icon name="more" />
          {text.more}
        </a>
      )}
    </nav>
  )
}
