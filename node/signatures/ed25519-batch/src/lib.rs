//! Batch verification by ed25519-zebra for the node's verification thread. Nothing but the passing of bytes is written here.

use core::convert::Infallible;
use std::cell::RefCell;

use ed25519_zebra::{batch::Verifier, Signature, VerificationKeyBytes};
use rand_core::{TryCryptoRng, TryRng};

const RANDOM: usize = 16;
const FIXED: usize = 32 + 64 + 4;

thread_local!(static INPUT: RefCell<Vec<u8>> = const { RefCell::new(Vec::new()) });

/// Where the host writes the next `length` bytes of input: 16 random bytes per signature, then the signatures as `node/signatures/packing.ts` packs them.
#[no_mangle]
pub extern "C" fn input(length: usize) -> *mut u8 {
    INPUT.with_borrow_mut(|bytes| {
        bytes.clear();
        bytes.resize(length, 0);
        bytes.as_mut_ptr()
    })
}

/// 1 when all `count` signatures in the input are valid under ZIP215, 0 when at least one is not.
#[no_mangle]
pub extern "C" fn verify(count: usize) -> u32 {
    INPUT.with_borrow(|bytes| {
        let (random, mut rest) = bytes.split_at(count * RANDOM);
        let mut verifier = Verifier::new();
        for _ in 0..count {
            let (fixed, tail) = rest.split_at(FIXED);
            let length = u32::from_be_bytes(fixed[96..].try_into().unwrap()) as usize;
            let (message, next) = tail.split_at(length);
            let key: [u8; 32] = fixed[..32].try_into().unwrap();
            let signature: [u8; 64] = fixed[32..96].try_into().unwrap();
            verifier.queue((VerificationKeyBytes::from(key), Signature::from(signature), message));
            rest = next;
        }
        u32::from(verifier.verify(HostRandom(random)).is_ok())
    })
}

/// Randomness drawn by the host: a module that imports nothing has none of its own.
struct HostRandom<'a>(&'a [u8]);

impl TryRng for HostRandom<'_> {
    type Error = Infallible;

    fn try_next_u32(&mut self) -> Result<u32, Infallible> {
        let mut bytes = [0; 4];
        self.try_fill_bytes(&mut bytes)?;
        Ok(u32::from_le_bytes(bytes))
    }

    fn try_next_u64(&mut self) -> Result<u64, Infallible> {
        let mut bytes = [0; 8];
        self.try_fill_bytes(&mut bytes)?;
        Ok(u64::from_le_bytes(bytes))
    }

    /// Traps when more is asked for than the host gave: a coefficient must never be known beforehand.
    fn try_fill_bytes(&mut self, into: &mut [u8]) -> Result<(), Infallible> {
        let (drawn, left) = self.0.split_at(into.len());
        into.copy_from_slice(drawn);
        self.0 = left;
        Ok(())
    }
}

impl TryCryptoRng for HostRandom<'_> {}
