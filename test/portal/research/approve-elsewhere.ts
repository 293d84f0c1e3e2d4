// The stewards of the second and third hospital have the same screens as the first, and use the SDK.
import { decideStudy, listOfferedStudies } from '../../../main/sdk/portal.ts'
import { eventually } from '../../helpers/dev.ts'

const STEWARDS = [
  [2, 'moreau'],
  [3, 'novak'],
]

export const approveElsewhere = (net, title) =>
  Promise.all(
    STEWARDS.map(async ([member, name]) => {
      const { client } = await net.person(name)
      const at = { member, portal: net.gateway(member).portal }
      const findOffer = async () =>
        (await listOfferedStudies(client, at)).find(({ study }) => study.title === title)
      const { id } = await eventually(findOffer, Boolean)
      await decideStudy(client, at, { study: id, approve: true })
    }),
  )
