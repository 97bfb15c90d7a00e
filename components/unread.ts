// An import path of an earlier release. See docs/develop/compatibility.md.
export { leaveOutUnreadMessages, leaveOutUnreadStacks } from "./compatibility";
