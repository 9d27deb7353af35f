package message

import (
	"errors"
	"fmt"
	"reflect"
	"strings"
	"testing"

	"github.com/roboconf/workbench/model"
)

// tower returns a tree with two branches of n nested instances, with all fields set.
func tower(height int) *model.Instance {
	root := sampleTree()
	left := root.Children[0]
	right := root.Children[0]
	for k := 2; k < height; k++ {
		one := sampleTree()
		two := sampleTree()
		one.Name = fmt.Sprintf("l%d", k)
		one.Children = nil
		two.Name = fmt.Sprintf("r%d", k)
		two.Children = nil
		left.Children, right.Children = append(left.Children, one), append(right.Children, two)
		left = one
		right = two
	}

	return root
}

func root(b Body) *model.Instance {
	if set, ok := b.(*ModelSet); ok {
		return set.Root
	}
	return b.(*InstanceAdd).Node
}

func count(i *model.Instance) int {
	n := 1
	for _, c := range i.Children {
		n += count(c)
	}
	return n
}

// MS-51: messages have at most 32 levels, but the depth of instances is not limited.
func TestDeepTrees(t *testing.T) {
	for _, height := range []int{2, maxNested, maxNested + 1, maxNested + 2, 2*maxNested + 1, 100} {
		for _, b := range []Body{
			&ModelSet{Revision: 1, Gen: 1, Graph: sampleGraph(), Root: tower(height)},
			&InstanceAdd{Parent: "/vm 1", Node: tower(height)},
		} {
			e := wrapped(b)
			data, err := Encode(e)
			if err != nil {
				t.Fatalf("MS-51: %d instances above each other: %v", height, err)
			}

			back, err := Decode(data)
			if err != nil {
				t.Fatal(err)
			}

			one := root(b)
			two := root(back.Body)
			if !reflect.DeepEqual(one, two) {
				t.Errorf("%d instances above each other changed on the way: %d came back of %d",
					height, count(two), count(one))
			}
		}
	}
}

// The parent of a separate instance must be in the tree.
func TestDeepTreesRefused(t *testing.T) {
	data, err := Encode(wrapped(&InstanceAdd{Parent: "/vm 1", Node: tower(maxNested + 1)}))
	if err != nil {
		t.Fatal(err)
	}

	spoilt := strings.Replace(string(data), `"parent":"/vm 1/mysql/`, `"parent":"/vm 1/nobody/`, 1)
	if spoilt == string(data) {
		t.Fatalf("nothing stands beside the tree: %s", data)
	}

	if _, err := Decode([]byte(spoilt)); !errors.Is(err, ErrSchema) ||
		!strings.Contains(err.Error(), "is not an instance of the tree") {
		t.Errorf("it is refused with %v", err)
	}
}
