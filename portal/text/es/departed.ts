import type * as en from '../departed.ts'

export const text: typeof en.text = {
  title: (place) => `${place} dejó esta red`,
  lead: 'Ya no puede iniciar sesión en este sitio web. Sus registros siguen en la red.',
  keeps: (place) => `${place} guarda ahora sus registros`,
  choicesHold: 'Se conservan su cuenta y sus decisiones sobre lo que comparte.',
  bringCode: (place) =>
    `Tenga a mano su código de recuperación. Escríbalo en el sitio web de ${place} para volver a entrar.`,
  codeNotPassed: (place) =>
    `Puede que su código de recuperación de aquí no sirva en ${place}. Abra esta página en el dispositivo con el que se unió y guarde su cuenta como archivo.`,
  goTo: (place) => `Ir a ${place}`,
  askForAddress: (place) => `Pida a ${place} la dirección de su sitio web.`,
  noSuccessor: 'Aún no podemos decirle quién guarda sus registros',
  meanwhile:
    'Vuelva a esta página más tarde. Conserve su código de recuperación. Mientras tanto, puede abrir su cuenta en otro hospital con un archivo de cuenta, que se guarda en el dispositivo con el que se unió.',
  lostCode: '¿Perdió su código de recuperación?',
  unlockForCode: 'Su cuenta sigue en este navegador. Desbloquéela para ver su código.',
  takeAccount: 'Llévese su cuenta',
  unlockForFile: 'Su cuenta sigue en este navegador. Desbloquéela para guardarla como archivo.',
  yourCode: 'Su código de recuperación',
  fileIfCodeFails:
    'Solo hace falta si el código no sirve. En el otro sitio web, elija «Tengo un archivo de cuenta».',
  fileUse: 'En el sitio web del otro hospital, elija «Tengo un archivo de cuenta».',
  fileSaved: 'El archivo está en sus descargas. Bórrelo después de abrirlo allí.',
  lock: 'Bloquear de nuevo',
  noKeys: (place) =>
    `¿No tiene el código ni un dispositivo con su cuenta? Lleve una identificación con foto a ${place ?? 'su nuevo hospital'} y pida una nueva invitación.`,
  staff: 'Personal: su cuenta de aquí terminó. Pida una nueva al hospital donde trabaja ahora.',
}
