/** All routes. Each folder of screens lists its own in `routes.ts`. */
import { useAddOns } from './add-on.ts'
import type { Route } from './router.ts'
import type { Session } from './session.ts'

const CORE_ROUTES: readonly Route[] = Object.values(
  import.meta.glob<readonly Route[]>('../*/routes.ts', { eager: true, import: 'routes' }),
).flat()

export const useRoutes = (): Route[] => [
  ...CORE_ROUTES,
  ...useAddOns().flatMap(({ routes }) => routes),
]

export type MenuItem = NonNullable<Route['menu']> & { readonly path: string }

/** A phone's bar has room for these and "More". */
export const BAR_ITEMS = 4

const isOn = ({ features }: Session, feature: Route['feature']): boolean =>
  feature === undefined || (features?.includes(feature) ?? true)

/** Such a screen is about the signed-in person, whoever's chart is open. */
export const isPersonal = ({ path, isFor }: Route): boolean =>
  !isFor || /^\/(?:account|helping)/.test(path)

export function mayOpen(route: Route, session: Session | undefined): boolean {
  if (session?.ward && !route.forWard && !isPersonal(route)) return false
  return !route.isFor || (session !== undefined && route.isFor(session))
}

export const menuOf = (routes: readonly Route[], session: Session): MenuItem[] =>
  routes
    .filter((route) => route.isFor && mayOpen(route, session))
    .flatMap(({ path, menu, feature }) =>
      menu !== undefined && isOn(session, feature) ? [{ ...menu, path }] : [],
    )
    .sort((a, b) => a.order - b.order)
