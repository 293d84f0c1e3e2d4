// Runs in the page. It starts the whole portal afresh for each scene, signed in with a given wallet.
import '../../../portal/ui/theme.css'
import '../../../portal/ui/layout.css'
import '../../../portal/ui/controls.css'
import { h, render } from 'preact'
import { useEffect } from 'preact/hooks'
import { importWallet } from 'stele'
import { transact } from '../../../portal/account/storage.ts'
import { setCurrentVault, Vault } from '../../../portal/account/vault.ts'
import { AddOnsContext } from '../../../portal/app/add-on.ts'
import { App } from '../../../portal/app/app.tsx'
import { usePortal } from '../../../portal/app/session.ts'
import { speakAbout } from '../../../portal/family/wording.ts'

const root = document.getElementById('app')

/** With a `keyring`, the wallet is stored on the device, as after joining. */
async function openWallet({ name, wallet, keyring }) {
  if (keyring === undefined) return { name, wallet: importWallet(wallet), save: async () => {} }
  const recovery = { code: window.sdk['stele/portal'].newRecoveryCode(), generation: 1 }
  const content = { name, wallet, recovery, joinings: [], isCodeNew: false, ...keyring }
  const vault = await Vault.create(content, async (_, locks) => locks, true)
  setCurrentVault(vault)
  return vault.openWallet()
}

window.closePortal = () => render(null, root)

window.openPortal = async ({ person, keepsStorage }) => {
  speakAbout(undefined)
  setCurrentVault(undefined)
  if (!keepsStorage) {
    sessionStorage.clear()
    await transact('readwrite', (table) => table.clear())
  }
  const { promise, resolve } = Promise.withResolvers()
  function Entrance() {
    const { signIn } = usePortal()
    useEffect(() => resolve(person && openWallet(person).then(signIn)), [])
    return null
  }
  const route = {
    path: '/entrance',
    guide: 'docs/README.md',
    load: async () => ({ default: Entrance }),
  }
  history.replaceState(null, '', '#/entrance')
  render(h(AddOnsContext.Provider, { value: [{ routes: [route] }] }, h(App)), root)
  await promise
}
