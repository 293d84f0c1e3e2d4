import type * as en from '../signed-in.ts'

export const text: typeof en.text = {
  title: 'Dispositivos con su cuenta',
  device: (browser, system) => `${browser} en ${system}`,
  unknownDevice: 'Dispositivo desconocido',
  thisDevice: 'Este dispositivo',
  use: (added, used, hospital) =>
    `En la lista desde el ${added}. Último uso: ${used}. Usa el sitio web de ${hospital}.`,
  unlisted: 'Un dispositivo perdido puede faltar en esta lista. Aun así puede quitarle el acceso.',

  shutOut: 'Quitar el acceso a un dispositivo perdido',
  lead: (hospitals) =>
    `Su cuenta recibe claves nuevas en ${hospitals}. Solo este dispositivo las tendrá.`,
  changes: 'Qué cambia',
  otherDevices:
    'Todos sus otros dispositivos pierden el acceso. Puede volver a agregar los que aún tiene.',
  oldCode: 'Recibe un nuevo código de recuperación. El anterior deja de servir.',
  links:
    'Los enlaces a su resumen que dio a otras personas dejan de servir. También sus archivos de cuenta, si los tiene.',
  requests: 'Si sus contactos de emergencia tienen una solicitud abierta, quizá deban repetirla.',
  stays: 'Qué sigue igual',
  kept: 'Conserva sus registros, su actividad, lo que comparte y sus contactos de emergencia. Puede seguir actuando por las mismas personas.',
  limits:
    'Quien haya desbloqueado el dispositivo perdido conserva lo que ya vio. Si usted tiene monedas, esa persona aún puede verlas y gastarlas.',
  otherHospital: 'Si uno de sus hospitales no aparece aquí, avísele del dispositivo perdido.',
  codeLead: 'Imprima o anote este código nuevo. Servirá cuando presione el botón de abajo.',
  keepBoth: 'Guarde también el código anterior hasta que esto termine.',
  confirm: 'Ya lo guardé. Quitar el acceso a mis otros dispositivos',
  working: 'Quitando el acceso a sus otros dispositivos…',
  finished:
    'Sus otros dispositivos ya no tienen acceso. Puede desechar el código de recuperación anterior.',
  unfinished: (hospitals) =>
    `Sus otros dispositivos aún tienen acceso en ${hospitals}. Guarde los dos códigos de recuperación. Lo intentamos de nuevo cada vez que desbloquea. Si este aviso no desaparece, avise al hospital ahora.`,
  codeNotAt: (hospitals) =>
    `Su código nuevo aún no sirve en el sitio web de ${hospitals}. Lo intentamos de nuevo cada vez que desbloquea.`,
  tryAgain: 'Reintentar ahora',
  check:
    '¿Alguien pudo desbloquear el dispositivo perdido? Entonces compruebe que reconoce todo lo que comparte y a sus contactos de emergencia, y avise a su hospital.',
  checkAccount: 'Revisar mi cuenta',

  isShutOut: 'Se quitó el acceso a este dispositivo',
  comeBack:
    'Para volver a usarlo, elija Bloquear. Luego escriba su código de recuperación más reciente, o elija “Agregar un dispositivo” en su otro dispositivo.',
  notYou: 'Si no fue usted, avise a su hospital ahora.',
}
