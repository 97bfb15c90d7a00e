/**
 * Whether two links may name the same image. Either can be one of Debian's or Ubuntu's families. The provider matches
 * an image to its family by name, and both names begin with the release, as in `debian-12` or `ubuntu-minimal-2404`.
 */
export function mayBeSameImage(one: string, other: string): boolean {
  const hasFamily = [one, other].some((link) => link.includes("/images/family/"));
  return hasFamily ? upToRelease(one) === upToRelease(other) : one === other;
}

function upToRelease(link: string): string {
  return link.replace(/\/images\/(?:family\/)?(\D*\d*).*/, "/images/$1");
}
