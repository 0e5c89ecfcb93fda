// Shipped stands for a vendor's program in the field. .ci/earlier builds it with the client of each
// release, so it uses only what all of them have.
//
// It takes a seat of the product in the pool "desk", opens a second window, and renews. Then it
// borrows a seat and verifies that offline.
package main

import (
	"context"
	"fmt"
	"log"
	"os"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
)

func must[T any](x T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return x
}

func main() {
	ctx, o := context.Background(), must(client.FromEnvironment())
	o.VendorKeys = must(os.ReadFile(os.Args[1]))
	c := must(client.New(o))
	ask := apiv1.Checkout{Pool: "desk", Product: os.Args[2], User: "ann", Client: "ws-1"}
	for range 2 {
		x := must(c.Checkout(ctx, ask)).Value.Lease
		must(c.Renew(ctx, x.ID, x.Handle, 0))
		defer func() { must(c.Return(ctx, x.ID, x.Handle)) }()
	}
	ask.BorrowDays = 1
	x := must(c.Checkout(ctx, ask)).Value.Lease
	v := &client.Verifier{
		Keys:   must(client.ParsePublicKeys(o.VendorKeys)),
		User:   ask.User,
		Client: ask.Client,
		Mark:   client.FileMark(os.Args[3]),
	}
	must(v.VerifyBorrow(x.Proof + " " + x.Token))
	must(c.ReturnBorrow(ctx, x.Token))
	fmt.Println("proven")
}
