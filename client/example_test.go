package client_test

import (
	"context"
	"crypto/ed25519"
	"fmt"
	"log"
	"net/http"
	"net/http/httptest"
	"os"
	"time"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
)

// The examples share a fake cluster with one seat, and these settings.
var (
	ctx       = context.Background()
	token     = "secret"
	endpoints = []string{cluster()}
	authority []byte // the CA certificate from the nodes' tls.ca
	keys      []ed25519.PublicKey
	vendorKey []byte
	ask       = apiv1.Checkout{Pool: "design", Product: "cad", User: "ann@acme.example", Client: "ws-17", Queue: true}
)

func cluster() string {
	return httptest.NewServer(http.HandlerFunc(newOffice(time.Minute).serve)).URL
}

func draw(ctx context.Context) { fmt.Println("drawing until", ctx.Err()) }

// This application checks out a seat, or waits in the queue for one. It then works until it is done
// or the seat is lost.
func ExampleClient_Hold() {
	c, err := client.New(client.Options{Endpoints: endpoints, Token: token, CA: authority})
	if err != nil {
		log.Fatal(err)
	}
	seat, err := c.Hold(ctx, apiv1.Checkout{Pool: "design", Product: "cad", User: "ann@acme.example", Client: "ws-17", Queue: true})
	if err != nil {
		log.Fatal(err)
	}
	defer seat.Close()
	draw(seat.Context())
	// Output: drawing until <nil>
}

// With its vendor's key built in, a program accepts only seats from that vendor's contracts.
func ExampleOptions() {
	c, err := client.New(client.Options{Endpoints: endpoints, Token: token, CA: authority, VendorKeys: vendorKey})
	if err != nil {
		log.Fatal(err)
	}
	seat, err := c.Hold(ctx, ask)
	if client.CodeOf(err) == client.CodeUnproven {
		log.Fatal("This server has no license from us. ", err)
	}
	defer seat.Close()
}

// This application shows its queue position while it waits, and reports when it loses the seat.
func ExampleSeat_Lost() {
	c, err := client.New(client.Options{Endpoints: endpoints, Token: token, CA: authority})
	if err != nil {
		log.Fatal(err)
	}
	seat, err := c.Hold(ctx, ask, func(t apiv1.Ticket) {
		fmt.Printf("%d ahead of you, about %d s\n", t.Ahead, t.EstimatedWait)
	})
	if err != nil {
		log.Fatal(err)
	}
	defer time.AfterFunc(time.Second, func() { _ = seat.Close() }).Stop()
	<-seat.Lost()
	fmt.Println(seat.Err())
	// Output: the seat was released
}

// This application borrows a seat for three days offline, and then uses the token to return it
// early.
func ExampleClient_ReturnBorrow() {
	c, err := client.New(client.Options{Endpoints: endpoints, Token: token, CA: authority})
	if err != nil {
		log.Fatal(err)
	}
	borrow := ask
	borrow.Queue, borrow.BorrowDays = false, 3
	done, err := c.Checkout(ctx, borrow)
	if err != nil {
		log.Fatal(err)
	}
	back, err := c.ReturnBorrow(ctx, done.Value.Lease.Token)
	fmt.Println(back.Value.Already, err)
	// Output: false <nil>
}

// This application starts on a borrowed seat without contacting a node. Its keys come from `licet
// cluster keys --out`, parsed with ParsePublicKeys.
func ExampleVerifier_VerifyBorrow() {
	v := &client.Verifier{Keys: keys, User: "ann@acme.example", Client: "ws-17", Mark: client.FileMark("/var/lib/cad/clock")}
	borrow, err := v.VerifyBorrow(token)
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(borrow.Product, "until", borrow.Expiry)
}

// This program lists all users who hold seats of a pool.
func ExampleClient_AllLeases() {
	c, err := client.New(client.Options{Endpoints: []string{"https://bordeaux:7001", "https://lyon:7001"}, Token: "secret", CA: authority})
	if err != nil {
		log.Fatal(err)
	}
	defer c.Close()
	for lease, err := range c.AllLeases(context.Background(), client.LeasePage{Pool: "design"}) {
		if err != nil {
			log.Print(err)
			break
		}
		fmt.Println(lease.User, lease.Count, lease.Product)
	}
}

// This program follows a pool's events live. The stream survives node failures.
func ExampleClient_Events() {
	c, err := client.New(client.Options{Endpoints: []string{"https://bordeaux:7001", "https://lyon:7001"}, Token: "secret", CA: authority})
	if err != nil {
		log.Fatal(err)
	}
	defer c.Close()
	for e, err := range c.Events(context.Background(), client.EventFilter{Pool: "design"}) {
		if err != nil {
			log.Print(err)
			break
		}
		fmt.Println(e.Seq, e.Event, e.Detail)
	}
}

// This program receives notifications from the cluster. Anybody who knows its URL can post to it,
// so it verifies each request.
func ExampleVerifyWebhook() {
	text, err := os.ReadFile("keys.pem") // from `licet cluster keys --out keys.pem`
	if err != nil {
		log.Fatal(err)
	}
	keys, err := client.ParsePublicKeys(text)
	if err != nil {
		log.Fatal(err)
	}
	http.HandleFunc("POST /licet", func(w http.ResponseWriter, r *http.Request) {
		n, err := client.VerifyWebhook(r, keys)
		if err != nil {
			http.Error(w, err.Error(), http.StatusForbidden)
			return
		}
		log.Print(n.Notice.Subject, ": ", n.Notice.Detail, " ", n.Notice.Next)
	})
}
