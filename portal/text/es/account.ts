import type * as en from '../account.ts'

export const text: typeof en.text = {
  welcome: 'Sus registros de salud, bajo su control',
  welcomeLead:
    'Vea sus registros de cada hospital, elija quién puede leerlos y sepa quién los leyó.',
  samples: 'Pruebe con una persona de ejemplo',
  samplesLead: 'Estas personas y sus registros son inventados.',
  firstSteps:
    'Empiece por el recorrido. Cada permiso y cada lectura quedan en un libro que los hospitales comparten. Para ver un fallo, detenga un servidor como indica el recorrido.',
  seeNetwork: 'Ver la red',
  tour: 'Hacer el recorrido de 5 minutos',
  outbox: 'Bandeja de salida',
  roleAt: (role, places) => `${role} en ${places}`,
  signingIn: 'Entrando…',
  account: 'Cuenta',
  newHere: '¿Es su primera vez?',
  howToJoin: 'Necesita una invitación. Pida a su hospital su enlace o código QR y ábralo.',
  howToAddDevice:
    '¿Ya se unió en otro dispositivo? Abra Cuenta allí y elija “Agregar un dispositivo”.',
  haveInvitation: 'Tengo una invitación',
  checkProof: 'Verificar un comprobante',
  haveFile: 'Tengo un archivo de cuenta',
  staffLost:
    'Personal: si perdió su dispositivo y su código, pida una cuenta nueva a su administrador.',
  haveCode: 'Tengo un código de recuperación',
  gettingBack: 'Volver a entrar',
  lostPhone: 'Perdí mi teléfono',
  welcomeBack: 'Hola de nuevo',
  confirm: 'Primero, confirme que es usted',
  passphrase: 'Contraseña',
  unlockByPasskey: 'Desbloquear con llave de acceso',
  unlockByPassphrase: 'Desbloquear con contraseña',
  unlocking: 'Desbloqueando…',
  wrongPassphrase: 'Esa contraseña no es correcta. Inténtelo de nuevo.',
  wrongPasskey:
    'Esa llave de acceso no abre esta cuenta aquí. Use otra, o su código de recuperación.',
  passkeyCancelled: 'No se usó la llave de acceso. Inténtelo de nuevo.',
  noPasskeys:
    'Este navegador o dispositivo no puede proteger su cuenta con una llave de acceso. Use una contraseña.',
  passkeyName: 'Registros de salud de Stele',
  walletGone: 'Su cuenta ya no está en este dispositivo. Cargue esta página de nuevo.',
  walletExists: 'Se acaba de crear una cuenta en otra pestaña. Abra su enlace de nuevo.',
  stillThere: '¿Sigue ahí?',
  locksSoon: 'Para proteger sus registros, esta página se bloqueará en menos de un minuto.',
  stay: 'Sigo aquí',
}
