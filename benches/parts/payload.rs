//! Generates bytes that compress like a provider's executable, to about a third.
//!
//! Go executables consist of machine code, tables of growing offsets, and names. Random bytes or
//! zeros would not be representative for inflating.

/// The size of a page in bytes. Each page has one kind of content: code, offsets or names.
const PAGE: usize = 4096;

/// A pseudorandom generator (`SplitMix64`), the same in every run.
pub(crate) struct SplitMix64(u64);

impl SplitMix64 {
    pub(crate) fn from(seed: u64) -> Self {
        Self(seed)
    }

    fn next(&mut self) -> u64 {
        self.0 = self.0.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mixed = (self.0 ^ (self.0 >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        let mixed = (mixed ^ (mixed >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        mixed ^ (mixed >> 31)
    }

    fn byte(&mut self) -> u8 {
        self.next().to_le_bytes()[0]
    }

    /// A number below `end`, which is small.
    pub(crate) fn below(&mut self, end: usize) -> usize {
        usize::from(u16::from_le_bytes([self.byte(), self.byte()])) % end
    }

    /// A number below `end`, small ones more often.
    fn skewed(&mut self, end: usize) -> usize {
        let within = self.below(end) + 1;
        let within = self.below(within) + 1;
        self.below(within)
    }
}

/// Generates `size` bytes, which differ for each seed.
pub(crate) fn executable(seed: u64, size: usize) -> Vec<u8> {
    let mut rng = SplitMix64::from(seed);
    let instructions = words(&mut rng, 1_200, 2..8, SplitMix64::byte);
    let names = words(&mut rng, 900, 3..14, |rng| b"etaoinsrhldcumfpgwybvkEPTSC._"[rng.skewed(29)]);

    let mut bytes = Vec::with_capacity(size + 2 * PAGE);
    while bytes.len() < size {
        match rng.below(10) {
            0..8 => code(&mut bytes, &mut rng, &instructions),
            8 => offsets(&mut bytes, &mut rng),
            _ => text(&mut bytes, &mut rng, &names),
        }
    }

    bytes.truncate(size);
    bytes
}

fn words(
    rng: &mut SplitMix64,
    count: usize,
    lengths: std::ops::Range<usize>,
    letter: impl Fn(&mut SplitMix64) -> u8,
) -> Vec<Vec<u8>> {
    let mut word = || {
        let length = lengths.start + rng.below(lengths.len());
        (0..length).map(|_| letter(rng)).collect()
    };
    (0..count).map(|_| word()).collect()
}

/// Machine instructions, some with a jump offset, and with repetitions as in compiled code.
fn code(bytes: &mut Vec<u8>, rng: &mut SplitMix64, instructions: &[Vec<u8>]) {
    let end = bytes.len() + PAGE;
    while bytes.len() < end {
        match rng.below(10) {
            0..2 => repeat(bytes, rng),
            2 => bytes.extend_from_slice(&[rng.byte(), rng.byte(), 0xff, 0xff]),
            _ => bytes.extend_from_slice(&instructions[rng.skewed(instructions.len())]),
        }
    }
}

/// Repeats some recent bytes.
fn repeat(bytes: &mut Vec<u8>, rng: &mut SplitMix64) {
    let back = rng.skewed(8 * PAGE) + 1;
    let start = bytes.len().saturating_sub(back);
    let end = bytes.len().min(start + 8 + rng.below(32));
    bytes.extend_from_within(start..end);
}

/// A table of growing offsets.
fn offsets(bytes: &mut Vec<u8>, rng: &mut SplitMix64) {
    let mut offset = u32::from(rng.byte()) << 16;
    for _ in 0..PAGE / 8 {
        offset += 16 << rng.skewed(3);
        bytes.extend_from_slice(&offset.to_le_bytes());
        bytes.extend_from_slice(&[0xc0, 0, 0, 0]);
    }
}

fn text(bytes: &mut Vec<u8>, rng: &mut SplitMix64, names: &[Vec<u8>]) {
    let end = bytes.len() + PAGE;
    while bytes.len() < end {
        bytes.extend_from_slice(&names[rng.skewed(names.len())]);
    }
}
