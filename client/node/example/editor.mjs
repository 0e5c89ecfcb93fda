// An example editor that waits for a seat, and echoes your input while it holds the seat.
// The argument is the vendor's public key. A real program would have the key built in.

import { createInterface } from "node:readline";
import { LicetError, seat as takeSeat } from "licet";

try {
  const seat = await takeSeat("editor", {
    vendorKey: process.argv[2],
    wait: true,
    onWait: (place) => console.log(place.message ?? `You are number ${place.position}.`),
    onLost: (error) => console.log(error.message, error.advice),
  });
  for await (const line of createInterface({ input: process.stdin })) {
    seat.active();
    console.log(seat.held ? line : "Paused: there is no seat.");
  }
  await seat.close();
} catch (error) {
  if (!(error instanceof LicetError)) throw error;
  console.error(error.message, error.advice);
  process.exitCode = 1;
}
