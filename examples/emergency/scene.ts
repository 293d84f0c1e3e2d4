/** The people of the emergency demo. */
import type { Stage } from '../../cli/demo/stage.ts'
import { setAuditors } from '../../client/index.ts'
import { openCast } from '../shared/cast.ts'
import type { Cast, Person } from '../shared/cast.ts'
import { RESOURCES } from './chart.ts'

export interface Scene
  extends Cast, Record<'ana' | 'rao' | 'ito' | 'castellano' | 'weber', Person> {
  readonly guardians: readonly [Person, Person, Person]
}

export async function setScene(stage: Stage): Promise<Scene> {
  const cast = await openCast(stage)
  const { person, physician } = cast
  const [ana, weber, rao, castellano, ito, ...guardians] = await Promise.all([
    person('Ana Silva', 1, 'patient'),
    person('Jo Weber', 1, 'auditor'),
    physician('Dr Rao', 2, 'internal-medicine'),
    physician('Dr Castellano', 3, 'dermatology'),
    physician('Dr Ito', 4, 'psychiatry'),
    person('Ben', 2, 'patient'),
    person('Carla', 3, 'patient'),
    person('Dan', 4, 'patient'),
  ])
  await setAuditors(cast.members[0]!.client, [weber.id])
  await cast.importChart(ana, RESOURCES)
  return { ...cast, ana, weber, rao, castellano, ito, guardians }
}
